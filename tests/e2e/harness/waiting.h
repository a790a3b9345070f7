#pragma once

#include <time.h>

#include "src/base/time.h"
#include "tests/testing/deadline.h"  // IWYU pragma: export

namespace muster::e2e {

// Monotonic.
TimePoint Now();
// Microseconds since 1970, to compare with the times that agents print.
int64_t WallMicros();

// Checks `condition` every `interval` until it is true or `budget` is over, but at least twice.
// Returns the last result. Tests must not wait in any other way.
template <typename Condition>
bool WaitUntil(Duration budget, Condition condition, Duration interval = Duration::Millis(5)) {
  const TimePoint deadline = Now() + budget;
  while (!condition()) {
    if (Now() >= deadline) return condition();
    const timespec pause = {interval.seconds(), (interval.micros() % 1'000'000) * 1000};
    nanosleep(&pause, nullptr);
  }
  return true;
}

// Checks that `condition` stays true for the whole `span`. Returns false as soon as it is not.
template <typename Condition>
bool HoldsFor(Duration span, Condition condition) {
  return !WaitUntil(span, [&condition] { return !condition(); });
}

}  // namespace muster::e2e
