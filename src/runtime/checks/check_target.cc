#include "src/runtime/checks/check_target.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/model/error_codes.h"
#include "src/model/json.h"
#include "src/model/service_fields.h"
#include "src/runtime/checks/ca_certificates.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/host_addresses.h"
#include "src/runtime/peer_target.h"

namespace muster::runtime {
namespace {

constexpr std::string_view kExec = "exec:";
constexpr std::string_view kTcpPort = "tcp:";
constexpr size_t kHostNameBytesMax = 253;
constexpr size_t kQuotedBytesMax = 100;

// Spaces and control characters would corrupt the HTTP request line.
bool FitsRequestLine(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

// Parses a decimal number. Returns 0 if it has other characters than digits, or exceeds `max`.
int NumberUpTo(int max, const std::string& text) {
  int number = 0;
  const bool has_only_digits = text.find_first_not_of("0123456789") == std::string::npos;
  return has_only_digits && absl::SimpleAtoi(text, &number) && number <= max ? number : 0;
}

std::string QuotedSetting(std::string_view text) {
  const std::string shown = WithoutSecrets(text);
  const size_t end = std::min(shown.find('#'), kQuotedBytesMax);
  return "'" + PlainLine(shown.substr(0, end)) + (end < shown.size() ? "...'" : "'");
}

bool IsHostName(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  // Reject names such as 127.1 and 0x7f000001, which the resolver would parse as IP addresses.
  in_addr ip{};
  const std::string_view last = name.substr(name.rfind('.') + 1);
  return name.size() <= kHostNameBytesMax && !name.starts_with('.') && !name.contains("..") &&
         last.find_first_not_of("0123456789") != std::string_view::npos &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") ==
             std::string_view::npos &&
         inet_aton(std::string(name).c_str(), &ip) == 0;
}

// Reads NAME, IPV4 or [IPV6], each with an optional port.
std::optional<WebHost> ReadWebHost(std::string_view written, uint16_t default_port) {
  if (!FitsRequestLine(written)) return std::nullopt;
  WebHost host;
  host.text = absl::AsciiStrToLower(std::string(written));
  int port = default_port;
  const size_t colon = host.text.ends_with(']') ? std::string::npos : host.text.rfind(':');
  host.name = host.text.substr(0, colon);
  if (colon != std::string::npos) {
    port = NumberUpTo(UINT16_MAX, host.text.substr(colon + 1));
    if (port == 0) return std::nullopt;
    host.text = port == default_port ? host.name : absl::StrCat(host.name, ":", port);
  }
  const bool has_brackets = host.name.starts_with('[') && host.name.ends_with(']');
  if (has_brackets) host.name = host.name.substr(1, host.name.size() - 2);
  std::array<uint8_t, 16> ip{};
  const std::string as_v6 = has_brackets ? host.name : "::ffff:" + host.name;
  host.is_ip = (has_brackets || host.name.find_first_not_of("0123456789.") == std::string::npos) &&
               (has_brackets || host.name.contains('.')) &&
               inet_pton(AF_INET6, as_v6.c_str(), ip.data()) == 1;
  if (!host.is_ip && (has_brackets || !IsHostName(host.name))) return std::nullopt;
  host.address = Address::V6(ip, static_cast<uint16_t>(port));
  return host;
}

// Parses the text after "http:" or "https:". Returns null on success, or else a suggested fix.
const char* ReadWebCheck(std::string_view rest, CheckTarget* target) {
  if (!rest.starts_with('/')) {
    return "write a path or a full URL, such as http:/health or http://localhost:8080/health";
  }
  if (rest.starts_with("//")) {
    rest = rest.substr(2, rest.find('#') - 2);
    const std::string_view server = rest.substr(0, rest.find_first_of("/?"));
    if (server.contains('@')) {
      return "health checks do not send credentials: remove the user name and password, and use a "
             "path that needs no authentication";
    }
    std::optional<WebHost> host = ReadWebHost(server, target->has_tls ? 443 : 80);
    if (!host) {
      return "after '//', write a name or an IP address, and optionally a port from 1 to 65535, "
             "such as localhost:8080, 10.0.1.11 or [::1]:8080";
    }
    target->server = *std::move(host);
    rest.remove_prefix(server.size());
  }
  if (!FitsRequestLine(rest)) {
    return "percent-encode spaces and special characters in the path, such as %20";
  }
  target->kind = CheckTarget::Kind::kHttp;
  target->text = (rest.starts_with('/') ? "" : "/") + std::string(rest);
  return nullptr;
}

// Parses one health check. Returns null on success, or else a suggested fix.
const char* ReadCheckText(std::string_view text, CheckTarget* target) {
  if (text == "tcp") return nullptr;
  if (text == "none") {
    target->kind = CheckTarget::Kind::kNone;
    return nullptr;
  }
  if (text.starts_with('[')) {
    return R"(write a list of double-quoted strings, such as ["tcp", "http:/ready"]; in a shell, )"
           "put single quotes around the list";
  }
  if (text.starts_with(kExec) && text.size() > kExec.size()) {
    target->kind = CheckTarget::Kind::kExec;
    target->text = text.substr(kExec.size());
    return nullptr;
  }
  const std::string scheme = absl::AsciiStrToLower(std::string(text.substr(0, text.find(':') + 1)));
  target->has_tls = scheme == "https:";
  if (target->has_tls || scheme == "http:") return ReadWebCheck(text.substr(scheme.size()), target);
  if (text.starts_with(kTcpPort)) {
    const std::string port(text.substr(kTcpPort.size()));
    target->port = static_cast<uint16_t>(NumberUpTo(UINT16_MAX, port));
    if (target->port != 0) return nullptr;
    return "write tcp, or add only a port from 1 to 65535, such as tcp:9000; the check connects to "
           "the address of the service";
  }
  return target->source == CheckSource::kApi
             ? "write tcp, http:/PATH, https:/PATH, tcp:PORT, none or a URL"
             : "write tcp, http:/PATH, https:/PATH, a URL, tcp:PORT, none or exec:COMMAND";
}

absl::Status ReadCheckList(std::string_view text, CheckTarget* target) {
  const std::vector<std::string> texts = SplitChecks(text);
  if (texts.empty()) {
    return Error(errors::kBadCheck, "the list of health checks is empty",
                 R"(add a check such as "tcp", or "none" for a service that is always up)");
  }
  if (texts.size() > CheckTarget::kListMax) {
    return Error(errors::kBadCheck,
                 absl::StrCat("the service has ", texts.size(), " health checks, and the limit is ",
                              CheckTarget::kListMax),
                 "remove some of them, or combine them in one endpoint or script");
  }
  const bool is_list = texts.size() > 1;
  if (is_list) {
    target->kind = CheckTarget::Kind::kList;
    target->list = std::vector<CheckTarget>(texts.size());
  }
  for (size_t i = 0; i < texts.size(); ++i) {
    CheckTarget& part = is_list ? target->list[i] : *target;
    part.source = target->source;
    if (const char* const remedy = ReadCheckText(texts[i], &part)) {
      return Error(errors::kBadCheck, QuotedSetting(texts[i]) + " is not a valid health check",
                   remedy);
    }
    if (is_list && part.kind == CheckTarget::Kind::kNone) {
      return Error(errors::kBadCheck, "'none' cannot be combined with other health checks",
                   "remove it from the list");
    }
  }
  return absl::OkStatus();
}

absl::Status RejectIneffectiveOptions(const CheckOptions& options, const CheckTarget& target) {
  const auto idle = [&](std::string_view name, const char* missing, const char* example) {
    return Error(errors::kBadCheck,
                 absl::StrCat(target.Option(name), " has no effect without ", missing),
                 absl::StrCat("remove it, or use a check such as ", example));
  };
  const bool has_ca = !options.ca.empty();
  if (target.kind == CheckTarget::Kind::kNone && !options.timeout.empty()) {
    return idle("timeout", "a health check", "tcp");
  }
  if (std::ranges::none_of(target.parts(), &CheckTarget::has_tls) &&
      (has_ca || options.is_insecure)) {
    return idle(has_ca ? "ca" : "insecure", "HTTPS", "https:/health");
  }
  if (has_ca && options.is_insecure) {
    return Error(errors::kBadCheck,
                 target.Option("ca") + " has no effect with " + target.Option("insecure"),
                 "remove one of the two options");
  }
  if (std::ranges::count(target.parts(), CheckTarget::Kind::kHttp, &CheckTarget::kind) == 0 &&
      !(options.host.empty() && options.status.empty())) {
    return idle(options.host.empty() ? "status" : "host", "HTTP", "http:/health");
  }
  return absl::OkStatus();
}

absl::Status ReadStatuses(const std::string& text, CheckTarget* target) {
  if (text.empty()) return absl::OkStatus();
  for (const auto each : absl::StrSplit(text, ',')) {
    const int status = NumberUpTo(599, std::string(absl::StripAsciiWhitespace(each)));
    if (status < 200 || target->statuses.size() == CheckTarget::kStatusesMax) {
      return Error(errors::kBadCheck,
                   absl::StrCat(target->Option("status"), " ", QuotedSetting(text),
                                " is not a list of HTTP statuses"),
                   absl::StrCat("write up to ", CheckTarget::kStatusesMax,
                                " numbers from 200 to 599, such as 200 or 200,401"));
    }
    target->statuses.push_back(status);
  }
  return absl::OkStatus();
}

absl::Status ReadTimeout(const std::string& text, CheckTarget* target) {
  if (text.empty()) return absl::OkStatus();
  Duration& timeout = target->timeout.emplace();
  if (ParseDuration(text, &timeout) && timeout >= Duration::Millis(100) &&
      timeout <= Duration::Seconds(3600)) {
    return absl::OkStatus();
  }
  return Error(
      errors::kBadCheck,
      target->Option("timeout") + " " + QuotedSetting(text) + " is not a duration from 100ms to 1h",
      "write a number and its unit, such as 30s");
}

absl::Status CheckCaOption(const CheckTarget& target) {
  if (target.ca.empty()) return absl::OkStatus();
  const std::string option = target.Option("ca");
  const bool is_text = target.ca.contains("-----BEGIN");
  if (target.source != CheckSource::kApi && is_text) {
    return Error(errors::kBadCheck, option + " takes a path, not PEM text",
                 "save the certificate in a file, and specify that file");
  }
  if (target.ca.size() > CheckTarget::kCaBytesMax) {
    return Error(errors::kBadCheck,
                 absl::StrCat(option, " has ", target.ca.size(), " bytes, and the limit is ",
                              CheckTarget::kCaBytesMax),
                 is_text ? "send only the certificate of the root CA" : "use a shorter path");
  }
  if (target.source == CheckSource::kApi) {
    if (target.ca.contains("PRIVATE KEY")) {
      return Error(errors::kBadCheck, option + " contains a private key",
                   "send only the certificate");
    }
    if (HasPemCertificates(target.ca)) return absl::OkStatus();
    return Error(errors::kBadCheck, option + " is not a certificate in PEM format",
                 "send the contents of the CA's PEM file; the API does not accept a path");
  }
  const bool is_relative = target.source == CheckSource::kConfigFile && !target.ca.starts_with('/');
  if (!is_relative && !target.ca.contains('\0')) return absl::OkStatus();
  return Error(errors::kBadCheck,
               option + " " + QuotedSetting(target.ca) + " is not an absolute path",
               "write the full path, such as /etc/muster/ca.pem");
}

absl::Status ReadCheckOptions(const CheckOptions& options, CheckTarget* target) {
  if (!options.host.empty()) {
    std::optional<WebHost> host = ReadWebHost(options.host, target->has_tls ? 443 : 80);
    if (!host) {
      return Error(
          errors::kBadCheck,
          target->Option("host") + " " + QuotedSetting(options.host) + " is not a valid host name",
          "write a name, and optionally a port, such as www.example.com");
    }
    target->host = *std::move(host);
  }
  MUSTER_RETURN_IF_ERROR(ReadStatuses(options.status, target));
  MUSTER_RETURN_IF_ERROR(ReadTimeout(options.timeout, target));
  target->ca = options.ca;
  target->is_insecure = options.is_insecure;
  for (CheckTarget& part : target->list) MUSTER_RETURN_IF_ERROR(ReadCheckOptions(options, &part));
  return absl::OkStatus();
}

}  // namespace

std::string CheckTarget::Option(std::string_view name) const {
  return model::SpellKey("check-" + std::string(name), source);
}

void CheckTarget::SetService(const std::string& name, bool is_at_own_address) {
  service = name;
  has_own_address = is_at_own_address;
  for (CheckTarget& part : list) part.SetService(name, is_at_own_address);
}

std::vector<std::string> SplitChecks(std::string_view text) {
  if (!text.starts_with('[')) return {std::string(text)};
  const absl::StatusOr<model::Json> list = model::ParseJson(text);
  if (!list.ok()) return {std::string(text)};
  std::vector<std::string> texts;
  for (const model::Json& item : *list) {
    if (!model::ReadText(item, &texts.emplace_back())) return {std::string(text)};
  }
  return texts;
}

bool RunsCommand(std::string_view text) {
  return std::ranges::any_of(SplitChecks(text),
                             [](const std::string& each) { return each.starts_with(kExec); });
}

absl::StatusOr<CheckTarget> ParseCheck(std::string_view text, const CheckOptions& options,
                                       CheckSource source) {
  CheckTarget target;
  target.source = source;
  MUSTER_RETURN_IF_ERROR(ReadCheckList(text, &target));
  MUSTER_RETURN_IF_ERROR(RejectIneffectiveOptions(options, target));
  MUSTER_RETURN_IF_ERROR(ReadCheckOptions(options, &target));
  MUSTER_RETURN_IF_ERROR(CheckCaOption(target));
  return target;
}

absl::Status CheckCaFile(const CheckTarget& target) {
  if (target.ca.empty() || target.source == CheckSource::kApi) return absl::OkStatus();
  const absl::Status status = ReadCaFile(target.ca).status();
  if (status.ok()) return status;
  return Error::Of(status).At(target.Option("ca")).WithKind(errors::Kind::kInvalidArgument);
}

absl::Status CheckReach(const CheckTarget& target, const Address& service_ip) {
  for (const CheckTarget& part : target.list) MUSTER_RETURN_IF_ERROR(CheckReach(part, service_ip));
  const WebHost& server = target.server;
  if (!server.is_set() || server.is_localhost()) return absl::OkStatus();
  const std::string short_form = target.has_tls ? "https:/PATH" : "http:/PATH";
  if (!server.is_ip) {
    return Error(
        errors::kBadCheck,
        "a health check set through the API may only connect to this host or the service's "
        "address, so it cannot use the name " +
            server.name,
        "write " + short_form +
            ", or a URL with localhost or one of these addresses, and put the name in check_host");
  }
  const Address ip = server.address.WithPort(0);
  // Linux connects 0.0.0.0 to the loopback interface. IsLocalIp() and HostHas() each return true if
  // their lookup fails, so both must agree.
  if (ip.is_loopback() || ip.is_unspecified() || ip == service_ip.WithPort(0) ||
      (IsLocalIp(ip) && HostHas(ip))) {
    return absl::OkStatus();
  }
  return Error(errors::kBadCheck,
               "a health check set through the API may only connect to this host or the service's "
               "address, and " +
                   server.name + " is neither",
               "write " + short_form + ", or declare the service in the config file");
}

bool IsUnknownToOlderAgents(std::string_view text) {
  return text == "none" || text.starts_with('[') || text.starts_with(kTcpPort);
}

bool IsNewKindOfCheck(std::string_view text, const CheckOptions& options) {
  const bool is_path = text.starts_with("http:/") && !text.starts_with("http://");
  const bool is_old = text.empty() || text == "tcp" || text.starts_with(kExec) || is_path;
  return !is_old || options != CheckOptions();
}

}  // namespace muster::runtime
