#pragma once

#include <cstdint>
#include <string_view>

namespace muster::model {

// The `reason` texts for a service that is reported as down because the member that hosts it is not
// up. The application itself may be healthy.
inline constexpr char kMemberFailed[] = "the member failed";
inline constexpr char kMemberAway[] = "the member is away";
inline constexpr char kMemberLeft[] = "the member left";
// The `reason` text for a service that is down because its first health check has not finished.
inline constexpr char kUnchecked[] = "not checked yet";
// The reason for a service that is down because it was deregistered.
inline constexpr char kServiceRemoved[] = "it was removed";
// The prefixes of the `reason` text that `muster run` reports when its application has exited. The
// agent matches them to distinguish a crash from a graceful stop, so they must not change. The
// request has no separate field for this, because agents before 0.14.0 would reject one.
inline constexpr char kApplicationFailed[] = "the application failed ";
inline constexpr char kApplicationStopped[] = "the application stopped ";

// The `reason` texts for a service that is drained individually, or with all services of its host.
// If the operator gave an explanation, it is appended after ": ".
inline constexpr char kInMaintenance[] = "maintenance";
inline constexpr char kAllInMaintenance[] = "maintenance (all)";

// The `reason` texts of an instance on an unreachable member that is still offered to load
// balancers: it has accepted a test connection, or the first one is still in progress.
inline constexpr char kServerAccepts[] = "it accepts connections";
inline constexpr char kServerIsAsked[] = "it is being asked";

enum class ReasonKind : uint8_t {
  kOther,  // the result of a health check, or a user's text
  kFailedMember,
  kAwayMember,
  kLeftMember,
  kNoResultYet,
  kRemoved,
  kFailedApplication,
  kStoppedApplication,
  kMaintenance,
  kHostMaintenance,
  kAcceptsConnections,
};

// The only function that reads reason texts. To find out whether an instance is broken, use its
// phase instead.
constexpr ReasonKind KindOfReason(std::string_view reason) {
  if (reason == kMemberFailed) return ReasonKind::kFailedMember;
  if (reason == kMemberAway) return ReasonKind::kAwayMember;
  if (reason == kMemberLeft) return ReasonKind::kLeftMember;
  if (reason == kUnchecked) return ReasonKind::kNoResultYet;
  if (reason == kServiceRemoved) return ReasonKind::kRemoved;
  if (reason == kServerAccepts) return ReasonKind::kAcceptsConnections;
  if (reason.starts_with(kApplicationFailed)) return ReasonKind::kFailedApplication;
  // Before 0.14.0, `muster run` reported only the exit code.
  if (reason.starts_with(kApplicationStopped) || reason == "exit code 0") {
    return ReasonKind::kStoppedApplication;
  }
  if (reason.starts_with(kAllInMaintenance)) return ReasonKind::kHostMaintenance;
  return reason.starts_with(kInMaintenance) ? ReasonKind::kMaintenance : ReasonKind::kOther;
}

}  // namespace muster::model
