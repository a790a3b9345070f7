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

// The events of the core that listeners have not seen yet. When thousands of members change at
// once, it spreads their events over many turns of the loop, so that probes are still answered.
class EventQueue {
 public:
  static constexpr size_t kPerTurn = 128;
  using Tell = std::function<void(TimePoint at, const core::Event& event)>;

  // `tell` may call all functions here.
  EventQueue(PostQueue* posts, Tell tell) : posts_(*posts), tell_(std::move(tell)) {}

  void Add(TimePoint at, std::vector<core::Event> events);
  // Tells as many events as this turn has room for.
  void Dispatch();
  void Clear();

  // Events wait for a later turn.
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
  std::deque<Batch> batches_;  // none is empty
  size_t room_ = kPerTurn;
  size_t arrivals_ = 0;
  bool is_dispatching_ = false;
};

}  // namespace muster::runtime
