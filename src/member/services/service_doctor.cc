#include "src/member/services/service_doctor.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace muster::member {
namespace {

constexpr char kServicesRow[] = "services";

std::string FindingOf(const DownService& service) {
  std::string text = service.name + " is down";
  if (!service.reason.empty()) absl::StrAppend(&text, ": ", service.reason);
  if (!service.cause.fact.empty()) absl::StrAppend(&text, " (", service.cause.fact, ")");
  return text;
}

// Lists each distinct fix once, as "for SERVICES: FIX".
std::string RemediesOf(const std::vector<DownService>& named) {
  if (named.size() == 1) return named[0].cause.remedy;
  std::vector<std::string> parts;
  for (const DownService& service : named) {
    if (service.cause.remedy.empty()) continue;
    std::vector<std::string> names;
    for (const DownService& other : named) {
      if (other.cause.remedy == service.cause.remedy) names.push_back(other.name);
    }
    if (names[0] != service.name) continue;
    parts.push_back(absl::StrCat("for ", absl::StrJoin(names, ", "), ": ", service.cause.remedy));
  }
  return absl::StrJoin(parts, "; ");
}

}  // namespace

[[gnu::cold]] model::Finding ServicesRow(const std::vector<DownService>& named, size_t down,
                                         size_t total, const std::vector<std::string>& expected) {
  if (down == 0) {
    const size_t shown = std::min(expected.size(), kDownServicesNamed);
    std::string text = absl::StrCat(total, total == 1 ? " service" : " services", " on this host, ",
                                    expected.empty() ? "none down" : "none broken: ",
                                    absl::StrJoin(std::span(expected).first(shown), ", "));
    if (shown < expected.size()) absl::StrAppend(&text, " and ", expected.size() - shown, " more");
    return {kServicesRow, std::move(text)};
  }
  std::vector<std::string> findings(named.size());
  std::ranges::transform(named, findings.begin(), FindingOf);
  if (down > named.size()) findings.push_back(absl::StrCat("and ", down - named.size(), " more"));
  return {kServicesRow, absl::StrJoin(findings, "; "), RemediesOf(named), true};
}

model::Finding UnseenAddressesRow(const std::string& member, wire::Level level) {
  const std::string text =
      level == wire::Level::kFirst
          ? member +
                " runs a version before 0.4.0, so other members cannot see this host's services "
                "that have their own address"
          : "members before 0.10.0, such as " + member +
                ", cannot see this host's services that have their own address";
  return {"service addresses", text,
          "upgrade the older members; 'muster members -o wide' shows their versions", true};
}

model::Finding HiddenWeightsRow(const std::string& member) {
  return {"weights", absl::StrCat("note: ", member,
                                  " runs a version before 0.4.0, so other members do not see the "
                                  "weights of this host's services; upgrade it")};
}

}  // namespace muster::member
