#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "src/base/time.h"

namespace muster::core::events {

// Measures how many fragments are acknowledged at once. A full link needs time for each fragment,
// so it spaces the responses. Those that arrive together were held back by something else, such as
// jitter, and the link has room for them.
class Aggregation {
 public:
  // `pace`: the response's round trip, divided by the fragments that were in transit.
  void OnResponse(size_t fragments, Duration pace, TimePoint now) {
    // The last fragment of an event can be too short to take any time.
    const auto whole = static_cast<int64_t>(fragments) - 1;
    const bool is_together = current_ > 0 && now < last_ + std::min(pace / 4, kPaceMax) * whole;
    current_ = is_together ? current_ + fragments : fragments;
    if (is_together) largest_ = std::max(largest_, current_);
    last_ = now;
  }
  // A busy host aggregates responses too, but only now and then. Call it once for each window.
  void Decay() { largest_ /= 2; }
  size_t largest() const { return largest_; }

 private:
  // A fragment takes this long at 40 Mbit/s. A sender's share of a slower link can come in bursts.
  static constexpr Duration kPaceMax = Duration::Micros(175);

  size_t current_ = 0;
  size_t largest_ = 0;
  TimePoint last_;
};

}  // namespace muster::core::events
