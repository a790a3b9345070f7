#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"

namespace muster::core::events {

// Generates numbers that no earlier process of this member has used, for Sequence::epoch and for
// the versions of retained values. A counter on disk would repeat numbers after a restore from a
// backup (RESTORES.md), so the numbers are wall-clock times, in units of 10 ms since 1970. `turn`
// must outlive this object.
class UniqueNumbers {
 public:
  explicit UniqueNumbers(const Turn& turn) : turn_(turn), is_first_run_(turn.identity.epoch <= 1) {}

  // Returns whether this is the member's first agent process. If so, callers can simply count from
  // 1, because no earlier process can have used a number.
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
    // If the clock is not ahead of `known`, skip ahead by an amount derived from the process start
    // time, so that two processes restored from one backup are unlikely to choose the same number.
    const uint64_t skipped = known + 1 + turn_.identity.attributes.boot % kSkipMax;
    return std::min(time > known ? time : skipped, Incarnation::kEpochMax);
  }

  // Returns whether `number`, a time in units of 10 ms, is earlier than the process start time
  // `boot`, in microseconds. Returns nullopt if `number` is too small to be a time, or if `boot` is
  // implausibly far in the future.
  static std::optional<bool> IsBefore(uint64_t number, uint64_t boot) {
    if (number < kTimeMin || boot / kStepUs >= kTimeMax) return std::nullopt;
    return number < boot / kStepUs;
  }

 private:
  // The year 2001, in units of 10 ms since 1970. Smaller numbers are counters, not times.
  static constexpr uint64_t kTimeMin = 100'000'000'000;
  static constexpr uint64_t kStepUs = 10'000;
  static constexpr uint64_t kSkipMax = 10'000;
  // The year 2144, in units of 10 ms since 1970. Later clock readings are ignored, so that a wrong
  // clock cannot exhaust the range of numbers.
  static constexpr uint64_t kTimeMax = Incarnation::kEpochMax / 2;

  const Turn& turn_;
  const bool is_first_run_;
};

}  // namespace muster::core::events
