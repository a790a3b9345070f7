#pragma once

namespace muster::model {

// The reasons for a service that is down because of its member. The application may be healthy.
inline constexpr char kMemberFailed[] = "the member failed";
inline constexpr char kMemberAway[] = "the member is away";
inline constexpr char kMemberLeft[] = "the member left";
// Why a service is down before its first health check.
inline constexpr char kUnchecked[] = "not checked yet";
// The reason for a service that is down because it was deregistered.
inline constexpr char kServiceRemoved[] = "it was removed";
// The prefixes of the reason that `muster run` reports when its application has exited. The agent
// matches these texts, so they must not change. Agents before 0.14.0 would reject a separate field.
inline constexpr char kApplicationFailed[] = "the application failed ";
inline constexpr char kApplicationStopped[] = "the application stopped ";

// Why a service is draining. ": " and the operator's text can follow.
inline constexpr char kInMaintenance[] = "maintenance";
inline constexpr char kAllInMaintenance[] = "maintenance (all)";

}  // namespace muster::model
