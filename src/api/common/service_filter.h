#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/api/common/backend.h"
#include "src/api/common/pattern.h"
#include "src/api/common/request_target.h"
#include "src/api/common/service_directory.h"
#include "src/api/common/shapes.h"
#include "src/api/schema/schema.h"
#include "src/base/address.h"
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

// Services in words and in JSON.

const char* ServiceStatusName(ServiceStatus status);  // up, draining, down, unknown
std::optional<ServiceStatus> ParseServiceStatus(std::string_view name);

// The address of a program: that of its member, with this port. Unset if there is no such member.
Address ServiceAddress(const Backend& backend, const HostId& member, uint16_t port);
ServiceAnswer ServiceShape(const Backend& backend, const ServiceInstance& service);
ServiceAnswer ServiceShape(const Backend& backend, const KeptServer& server);
// A group of targets for Prometheus (http_sd).
Json PrometheusShape(const ServiceAnswer& service);

// Why the list may be wrong; empty if nothing speaks against it.
std::string ServicesWarning(const Backend& backend);

// Such as "service.up".
std::string ServiceEventName(const ServiceChange& change);
// `version`: of the services, with this change.
Json ServiceEventShape(const Backend& backend, const ServiceChange& change, uint64_t version,
                       const EventFrame& frame);

}  // namespace muster::api
