#pragma once

#include <cstddef>

#include "src/base/time.h"

// kWaitMax is the longest timeout that a blocking read or a query may specify, and kReachabilityMax
// is the longest for a reachability test. They are defined here because the commands must also keep
// their requests within these limits.

namespace muster::api {

inline constexpr Duration kWaitMax = Duration::Seconds(600);
inline constexpr Duration kReachabilityMax = Duration::Seconds(60);

// The maximum body size of most requests, and the maximum number of events in one batch.
inline constexpr size_t kBodyBytesMax = size_t{400} * 1024;
inline constexpr size_t kBatchEventsMax = 1000;

}  // namespace muster::api
