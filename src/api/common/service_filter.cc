#include "src/api/common/service_filter.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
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

}  // namespace muster::api
