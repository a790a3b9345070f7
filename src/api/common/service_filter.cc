#include "src/api/common/service_filter.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/common/lookup.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

constexpr uint32_t Bit(ServiceStatus status) { return uint32_t{1} << static_cast<int>(status); }

}  // namespace

absl::Status ServiceFilter::ParseStatus(std::string_view text) {
  statuses_ = 0;
  for (const absl::string_view word : absl::StrSplit(ToAbsl(text), ',')) {
    const std::optional<ServiceStatus> status = ParseServiceStatus(ToStd(word));
    if (!status) {
      return absl::InvalidArgumentError(
          absl::StrCat("status '", word, "' is not one of up, draining, down, unknown"));
    }
    statuses_ |= Bit(*status);
  }
  return absl::OkStatus();
}

absl::Status ServiceFilter::ParseParameter(const Backend& backend, std::string_view key,
                                           std::string_view value) {
  if (key == "status") return ParseStatus(value);
  if (key == "tag") return tags_.Add(value, &patterns_);
  if (key == "name" || key == "service") {
    has_port_ = value.find(':') != std::string_view::npos;  // no name holds a colon
    return patterns_.Take(key, Pattern::Glob(value), &name_);
  }
  if (key != "member") return absl::OkStatus();
  const absl::StatusOr<size_t> index = FindMember(backend, value);
  if (index.ok()) member_ = backend.member(*index).id;
  return index.status();
}

absl::StatusOr<ServiceFilter> ServiceFilter::Parse(const Backend& backend,
                                                   const RequestTarget& target) {
  ServiceFilter filter;
  for (const auto& [key, value] : target.query) {
    MUSTER_RETURN_IF_ERROR(filter.ParseParameter(backend, key, value));
  }
  return filter;
}

void ServiceFilter::LeaveOutDown() {
  statuses_ &= Bit(ServiceStatus::kUp) | Bit(ServiceStatus::kDraining);
}

bool ServiceFilter::MatchesName(const std::string& name, uint16_t port) const {
  return !name_ || name_->Matches(has_port_ ? absl::StrCat(name, ":", port) : name);
}

bool ServiceFilter::Matches(const ServiceInstance& service) const {
  return (statuses_ & Bit(service.status)) != 0 && (!member_ || service.member == *member_) &&
         MatchesName(service.name, service.port) && tags_.Matches(service.tags);
}

namespace {

constexpr std::array<const char*, 4> kStatusNames = {"up", "draining", "down", "unknown"};

// Prometheus allows only these characters in the name of a label.
std::string LabelName(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char c) { return !absl::ascii_isalnum(c); }, '_');
  return text;
}

}  // namespace

const char* ServiceStatusName(ServiceStatus status) {
  return kStatusNames[static_cast<size_t>(status)];
}

std::optional<ServiceStatus> ParseServiceStatus(std::string_view name) {
  const auto* const found = std::find(kStatusNames.begin(), kStatusNames.end(), name);
  if (found == kStatusNames.end()) return std::nullopt;
  return static_cast<ServiceStatus>(found - kStatusNames.begin());
}

Address ServiceAddress(const Backend& backend, const HostId& member, uint16_t port) {
  const int64_t index = backend.IndexOf(member);
  return index < 0 ? Address() : backend.member(static_cast<size_t>(index)).address.WithPort(port);
}

ServiceAnswer ServiceShape(const Backend& backend, const ServiceInstance& service) {
  ServiceAnswer answer;
  answer.service = service.name;
  answer.member = ReferTo(backend, service.member);
  answer.address = ServiceAddress(backend, service.member, service.port).ToString();
  answer.status = ServiceStatusName(service.status);
  answer.reason = service.reason;
  answer.since = FormatTime(backend.ToUnixMicros(service.since));
  answer.tags = service.tags;
  return answer;
}

ServiceAnswer ServiceShape(const Backend& backend, const KeptServer& server) {
  ServiceAnswer answer = ServiceShape(backend, server.instance);
  answer.member = Refer(server.member_name, server.instance.member, server.member_address);
  answer.address = server.member_address.WithPort(server.instance.port).ToString();
  answer.reason = server.has_accepted ? kServerAccepts : kServerIsAsked;
  return answer;
}

Json PrometheusShape(const ServiceAnswer& service) {
  Json labels = {{"__meta_muster_service", service.service},
                 {"__meta_muster_member", service.member.name}};
  // Of tags that differ only in their marks, the last has the plain name.
  std::vector<std::pair<std::string, std::string>> displaced;
  for (const auto& [key, value] : service.tags) {
    const std::string name = "__meta_muster_tag_" + LabelName(key);
    if (labels.contains(name)) displaced.emplace_back(name, labels[name]);
    labels[name] = value;
  }
  for (const auto& [name, value] : displaced) {
    int number = 2;
    while (labels.contains(absl::StrCat(name, "_", number))) ++number;
    labels[absl::StrCat(name, "_", number)] = value;
  }
  return {{"targets", Json::array({service.address})}, {"labels", std::move(labels)}};
}

std::string ServicesWarning(const Backend& backend) {
  if (std::string warning = backend.warning(); !warning.empty()) return warning;
  if (backend.services()->is_complete()) return "";
  return "this agent has just started, and may not know all services yet";
}

std::string ServiceEventName(const ServiceChange& change) {
  // Programs that follow only the three known types must stop using the service, too.
  if (change.instance.status == ServiceStatus::kUnknown) return "service.down";
  return absl::StrCat("service.", ServiceStatusName(change.instance.status));
}

Json ServiceEventShape(const Backend& backend, const ServiceChange& change, uint64_t version,
                       const EventFrame& frame) {
  const ServiceInstance& service = change.instance;
  EventAnswer answer = EventStart(frame, ServiceEventName(change).c_str());
  answer.member = EventMemberOf(backend, service.member);
  answer.service = EventService{
      service.name, ServiceAddress(backend, service.member, service.port).ToString(), service.tags};
  answer.from = change.before ? ServiceStatusName(*change.before) : "";
  answer.to = ServiceStatusName(service.status);
  answer.reason = service.reason;
  answer.version = version;
  return ToJson(std::move(answer));
}

}  // namespace muster::api
