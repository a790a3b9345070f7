#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "src/base/time.h"
#include "src/core/node.h"
#include "src/runtime/loop/post_queue.h"

namespace muster::runtime {

// Queues the protocol core's membership events for delivery to listeners. When thousands of members
// change together, it spreads their events over many event loop iterations, so that the agent still
// responds to its peers' pings. The caller must call Dispatch() after Add().
class EventQueue {
 public:
  static constexpr size_t kPerTurn = 128;
  using Tell = std::function<void(TimePoint at, const core::Event& event)>;

  // `tell` delivers one event, and may call back into this object.
  EventQueue(PostQueue* posts, Tell tell) : posts_(*posts), tell_(std::move(tell)) {}

  void Add(TimePoint at, std::vector<core::Event> events);
  // Delivers up to kPerTurn events per loop iteration, and schedules the rest.
  void Dispatch();
  void Clear();

  // Returns whether events have been deferred to a later loop iteration.
  bool is_behind() const { return room_ == 0 && !batches_.empty(); }
  bool has_arrivals() const { return arrivals_ > 0; }

 private:
  struct Batch {
    TimePoint at;
    std::vector<core::Event> events;
    size_t told = 0;
  };

  PostQueue& posts_;
  const Tell tell_;
  std::deque<Batch> batches_;  // each batch has at least one undelivered event
  size_t room_ = kPerTurn;
  size_t arrivals_ = 0;
  bool is_dispatching_ = false;
};

}  // namespace muster::runtime
