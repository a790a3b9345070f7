#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"

namespace muster::core::events {

// Generates event epochs and value versions that no earlier process of this member has used, even
// if its disk was restored from a backup (RESTORES.md). They are wall-clock times, in units of 10
// ms since 1970.
class UniqueNumbers {
 public:
  explicit UniqueNumbers(const Turn& turn) : turn_(turn), is_first_run_(turn.identity.epoch <= 1) {}

  // Returns whether the member has never run before, in which case plain counters are unique.
  bool is_first_run() const { return is_first_run_; }

  // Converts microseconds since 1970 (0 means now) to units of 10 ms. Returns 0 if the time is
  // implausibly far in the future.
  uint64_t OfTime(uint64_t time_us = 0) const {
    const auto uptime = static_cast<uint64_t>((turn_.now - turn_.started).micros());
    if (time_us == 0) time_us = turn_.identity.attributes.boot + uptime;
    return time_us / kStepUs < kTimeMax ? time_us / kStepUs : 0;
  }

  uint64_t Above(uint64_t known, uint64_t time_us = 0) const {
    const uint64_t time = OfTime(time_us);
    // If the clock is behind, the microseconds of the start time distinguish two processes.
    const uint64_t skipped = known + 1 + turn_.identity.attributes.boot % kSkipMax;
    return std::min(time > known ? time : skipped, Incarnation::kEpochMax);
  }

  // Returns whether `number` predates the process that started at `boot`, or nullopt if either is
  // not a plausible time.
  static std::optional<bool> IsBefore(uint64_t number, uint64_t boot) {
    if (number < kTimeMin || boot / kStepUs >= kTimeMax) return std::nullopt;
    return number < boot / kStepUs;
  }

 private:
  static constexpr uint64_t kTimeMin = 100'000'000'000;  // the year 2001
  static constexpr uint64_t kStepUs = 10'000;
  static constexpr uint64_t kSkipMax = 10'000;
  // The year 2144. A clock that is far ahead must not use up all numbers.
  static constexpr uint64_t kTimeMax = Incarnation::kEpochMax / 2;

  const Turn& turn_;
  const bool is_first_run_;
};

}  // namespace muster::core::events
