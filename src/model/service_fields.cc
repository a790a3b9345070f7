#include "src/model/service_fields.h"

#include <type_traits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/error.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/model/error_codes.h"
#include "src/model/service_key.h"

namespace muster::model {
namespace {

using enum ServiceField::Subject;
using enum ServiceField::Setters;

// runtime::ParseCheck() validates `check` and its options later, because they depend on each other.
constexpr ServiceField kServiceFields[] = {
    // Only `run` also accepts the name of an interface.
    {"address", &ServiceAttributes::ip, kService, kAlsoLibrary, "0.10.0", "IP",
     "IP address of the service, or an interface such as eth0; default: the agent's address"},
    // The API has no default check, and rejects commands.
    {"check", &ServiceAttributes::check, kCheck, kAlsoApi, nullptr, "CHECK",
     "health check: tcp (default), http:/PATH, https:/PATH, a full URL, exec:COMMAND, tcp:PORT, "
     R"(none, or a list that must all pass, such as '["tcp", "http:/ready"]')"},
    {"check-host", &CheckOptions::host, kCheck, kAlsoApi, "0.10.0", "NAME",
     "Host header of the health check, and the name that the certificate must match"},
    // The API takes the PEM text instead of a path.
    {"check-ca", &CheckOptions::ca, kCheck, kAlsoApi, "0.10.0", "FILE",
     "trust these CA certificates (PEM) instead of the system's"},
    {"check-insecure", &CheckOptions::is_insecure, kCheck, kAlsoApi, "0.10.0", "",
     "accept any certificate"},
    {"check-status", &CheckOptions::status, kCheck, kAlsoApi, "0.10.0", "STATUS",
     "expected HTTP status of the response; default: 200 to 399"},
    {"check-timeout", &CheckOptions::timeout, kCheck, kAlsoApi, "0.11.0", "DURATION",
     "health check timeout; default: --every, but at least 1s and at most 10s"},
    // With a health check, the range is kEveryMin to kEveryMax. `muster run` has no upper limit.
    {"every", &ServiceAttributes::every, kCheck, kAlsoApi, nullptr, "DURATION",
     "interval between health checks; default: 2s"},
    {"failures", &ServiceAttributes::failures, kCheck, kConfigAndRun, nullptr, "N",
     "number of consecutive timeouts or bad responses before the service is down; default: 3",
     kFailuresMax, "specify how many consecutive health checks must fail, such as failures = 3"},
    {"start-period", &ServiceAttributes::start_period, kCheck, kAlsoApi, "1.1.0", "DURATION",
     "how long the service may take to pass its first health check before it is 'broken'; "
     "at most 24h; default: 90s"},
    {"weight", &ServiceAttributes::weight, kService, kAlsoApi, "0.11.0", "N",
     "load balancing weight, from 1 (default) to 256", kWeightMax,
     "specify a relative weight, such as 2; to drain the service, use 'muster maintenance "
     "NAME:PORT'",
     100},
};

template <typename T, typename Owner>
auto& MemberOf(auto& attributes, T Owner::*member) {
  if constexpr (std::is_same_v<Owner, CheckOptions>) {
    return attributes.check_options.*member;
  } else {
    return attributes.*member;
  }
}

template <typename T>
absl::Status ParseField(const ServiceField& field, const std::string& text, CheckSource source,
                        T* value) {
  const std::string key(field.key);
  const std::string quoted = key + " '" + text.substr(0, field.quoted_bytes) + "'";
  const ErrorCode& code = field.subject == kCheck ? errors::kBadCheck : errors::kBadService;
  if constexpr (std::is_same_v<T, bool>) {
    *value = text == "true";
    if (*value || text == "false" || text.empty()) return absl::OkStatus();
    return Error(code, quoted + " is neither true nor false",
                 "write " + key + " = true, or remove the line");
  } else if constexpr (std::is_same_v<T, uint16_t>) {
    *value = ParseCount(text, field.max);
    if (*value != 0 || text.empty()) return absl::OkStatus();
    return Error(code, absl::StrCat(quoted, " is not a number from 1 to ", field.max),
                 field.remedy);
  } else if constexpr (std::is_same_v<T, Duration>) {
    // `every` is always given, and its limits are checked together with the health check.
    const bool is_interval = key == "every";
    if (text.empty() && !is_interval) return absl::OkStatus();
    if (ParseDuration(text, value)) {
      const bool is_in_range = *value >= Duration::Zero() && *value <= kStartPeriodMax;
      if (is_in_range || is_interval) return absl::OkStatus();
      return Error(code, quoted + " is out of range", "write a duration from 0s to 24h");
    }
    if (source == CheckSource::kApi) {
      return Error(errors::kBadField, quoted + " is not a duration such as 2s");
    }
    const std::string example =
        source == CheckSource::kCommandLine ? "--" + key + " 90s" : key + " = \"2s\"";
    return Error(code, quoted + " is not a duration",
                 "write a number and its unit, such as " + example);
  } else if constexpr (std::is_same_v<T, Address>) {
    MUSTER_ASSIGN_OR_RETURN(*value, ParseServiceIp(text));
  } else {
    *value = text;
  }
  return absl::OkStatus();
}

// Returns whether `text` is an integer followed by ms, s, m or h.
bool IsSimpleDuration(std::string_view text) {
  const std::string_view unit = text.substr(text.find_first_not_of("0123456789"));
  return unit == "ms" || unit == "s" || unit == "m" || unit == "h";
}

Json FieldToJson(const auto& value) { return value; }
Json FieldToJson(const Duration& value) { return absl::StrCat(value.micros(), "us"); }
Json FieldToJson(const Address& value) { return value.IpToString(); }

}  // namespace

std::span<const ServiceField> ServiceFields() { return kServiceFields; }

std::string SpellKey(std::string_view key, CheckSource source) {
  if (source == CheckSource::kApi) return absl::StrReplaceAll(ToAbsl(key), {{"-", "_"}});
  return (source == CheckSource::kCommandLine ? "--" : "") + std::string(key);
}

absl::Status ReadServiceFields(const Json& values, CheckSource source, ServiceAttributes* out) {
  for (const ServiceField::Subject subject : {kService, kCheck}) {
    for (const ServiceField& field : kServiceFields) {
      const std::string key = SpellKey(field.key, source);
      if (field.subject != subject || !values.contains(key)) continue;
      std::string text;
      if (!ReadText(values[key], &text)) text = DumpJson(values[key]);  // a boolean
      const absl::Status status = std::visit(
          [&](auto member) { return ParseField(field, text, source, &MemberOf(*out, member)); },
          field.member);
      if (status.ok()) continue;
      if (source != CheckSource::kCommandLine) return status;
      return Error::Of(status).During("bad value for " + key);
    }
  }
  return absl::OkStatus();
}

Json WriteServiceFields(const ServiceAttributes& attributes) {
  const ServiceAttributes defaults;
  Json values = Json::object();
  for (const ServiceField& field : kServiceFields) {
    const auto write = [&](auto member) {
      if (MemberOf(attributes, member) == MemberOf(defaults, member)) return;
      values[field.json_key()] = FieldToJson(MemberOf(attributes, member));
    };
    std::visit(write, field.member);
  }
  // After a rollback, 0.11.0 reads these values, and it cannot parse "1m0s" or Go's small units.
  const std::string& text = attributes.check_options.timeout;
  if (Duration timeout; ParseDuration(text, &timeout) && !IsSimpleDuration(text)) {
    values["check_timeout"] = FieldToJson(timeout);
  }
  return values;
}

}  // namespace muster::model
