#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "src/base/time.h"

namespace muster::core::events {

// Tells a longer route from a queue. If the responses of a congestion window are delayed by a
// steady amount, it tries a larger window step by step. A queue would grow with it, and a route
// does not. BURSTS.md has the rules.
class RouteTrial {
 public:
  struct Response {
    Duration round_trip;
    bool is_delayed = false;    // so much that the window does not grow
    size_t in_transit = 0;      // when its fragments were sent
    uint64_t order = 0;         // of those fragments, among all that the window has sent
    uint64_t newest_order = 0;  // of the last fragments that the window has sent
  };

  // The window that is being tried, in fragments. 0: no trial is running.
  size_t size() const { return size_; }
  // Returns the route's round trip if the trial has proved it.
  std::optional<Duration> OnResponse(const Response& response);
  // Ends a running trial as failed. The next one needs a new period of steady delay.
  void Abort();

 private:
  bool IsSteady() const;
  // The additional fragments that prove a route.
  size_t Proof() const;
  void Try(size_t extra, const Response& response);

  size_t size_ = 0;
  // The fewest fragments in transit that have met the delay, before the trial began.
  size_t first_size_ = std::numeric_limits<size_t>::max();
  int failures_ = 0;
  int rounds_ = 0;            // since the delay or the step began
  uint64_t round_after_ = 0;  // a response with a higher order begins the next round
  // Round trips since the delay began:
  Duration shortest_ = Duration::Max();
  Duration longest_;
};

}  // namespace muster::core::events
