#pragma once

#include <cstddef>
#include <cstdint>

#include "src/base/time.h"

namespace muster::core::events {

// Spaces the bursts of fragments that are sent over one link. Jitter releases responses together,
// so their bursts would reach the link together, and it also hides the queue that they build. A
// steady link spaces the responses itself, and gets almost no delay. BURSTS.md has the rules.
class SendRate {
 public:
  // The fragments that one event sends at once.
  struct Burst {
    size_t fragments = 0;
    TimePoint sent = TimePoint();
    int64_t delivered = 0;  // on the link, until then
  };

  // When the next burst may be sent.
  TimePoint next() const { return next_; }
  // The time that each fragment adds to next(). `route`: the link's round trip without a queue.
  Duration Pace(Duration route) const;
  Burst OnSend(size_t fragments, Duration route, TimePoint now);
  void OnResponse(const Burst& burst, TimePoint now);
  // The burst got no response, and a later Have has shown how many of its fragments arrived.
  void OnResponseMissed(const Burst& burst, size_t received);
  // Whether a response has been overtaken by that of a later burst.
  bool has_reordered() const { return has_reordered_; }

 private:
  TimePoint next_;
  int64_t delivered_ = 0;
  TimePoint newest_answered_;  // when that burst was sent
  bool has_reordered_ = false;
  bool has_overflowed_ = false;
  Duration best_pace_ = Duration::Max();  // the shortest round trip per fragment delivered in it
  // Round trips:
  Duration quickest_ = Duration::Max();
  Duration slowest_;
};

}  // namespace muster::core::events
