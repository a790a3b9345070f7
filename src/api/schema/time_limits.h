#pragma once

#include "src/base/time.h"

// The longest times that a request may ask for. Commands cut a longer --timeout to these.

namespace muster::api {

inline constexpr Duration kWaitMax = Duration::Seconds(600);
inline constexpr Duration kReachabilityMax = Duration::Seconds(60);

}  // namespace muster::api
