#pragma once

#include <cstdint>

#include "src/base/time.h"

namespace muster::runtime {

// The only code of the agent that reads clocks.

// The monotonic clock, read again at every call. Its origin is the machine's start, so it is above
// zero and never goes back. It agrees with uv_now() to the millisecond.
TimePoint MonotonicNow();

// Microseconds since the host started. Other than the monotonic clock, it also runs while the host
// is suspended.
int64_t UptimeMicrosNow();

// The wall clock, in microseconds since the Unix epoch. It may jump.
int64_t UnixMicrosNow();

}  // namespace muster::runtime
