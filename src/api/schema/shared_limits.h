#pragma once

#include <cstddef>

#include "src/base/time.h"

// kWaitMax and kReachabilityMax are the longest timeouts that a request may specify. Commands
// reduce a longer --timeout to the applicable limit.

namespace muster::api {

inline constexpr Duration kWaitMax = Duration::Seconds(600);
inline constexpr Duration kReachabilityMax = Duration::Seconds(60);

// The maximum body size of most requests, and the maximum number of events in one batch.
inline constexpr size_t kBodyBytesMax = size_t{400} * 1024;
inline constexpr size_t kBatchEventsMax = 1000;

}  // namespace muster::api
