#pragma once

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

}  // namespace muster::model
