#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/api/common/request_target.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/pattern.h"
#include "src/api/offer/service_directory.h"
#include "src/base/ids.h"

namespace muster::api {

// Selects services by the query of a request:
//   name=web-* service=web-*  a glob for the name of the service, or for name and port: web:8080
//   status=up,draining
//   tag=k=regex tag=k         a tag of the service, as for members
//   member=web-1              a member's name or id
class ServiceFilter {
 public:
  // kInvalidArgument names the parameter and the value. Other errors are those of FindMember.
  static absl::StatusOr<ServiceFilter> Parse(const Backend& backend, const RequestTarget& target);

  // Selects no service that is down, or may be.
  void LeaveOutDown();
  bool Matches(const ServiceInstance& service) const;
  bool has_name() const { return name_.has_value(); }
  bool MatchesName(const std::string& name, uint16_t port) const;
  const TagFilter& tags() const { return tags_; }

 private:
  absl::Status ParseParameter(const Backend& backend, std::string_view key, std::string_view value);
  absl::Status ParseStatus(std::string_view text);

  uint32_t statuses_ = ~uint32_t{0};  // one bit per ServiceStatus
  std::optional<Pattern> name_;
  bool has_port_ = false;  // name_ is for "web:8080"
  std::optional<HostId> member_;
  TagFilter tags_;
  PatternBudget patterns_;
};

}  // namespace muster::api
