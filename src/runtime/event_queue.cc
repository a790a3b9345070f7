#include "src/runtime/event_queue.h"

#include <algorithm>

namespace muster::runtime {

void EventQueue::Add(TimePoint at, std::vector<core::Event> events) {
  if (events.empty()) return;
  arrivals_ += static_cast<size_t>(
      std::ranges::count(events, core::EventType::kMemberJoined, &core::Event::type));
  batches_.push_back({at, std::move(events)});
}

void EventQueue::Dispatch() {
  if (batches_.empty() || std::exchange(is_dispatching_, true)) return;
  if (room_ == kPerTurn) {
    posts_.Post([this] {
      room_ = kPerTurn;
      Dispatch();
    });
  }
  for (; room_ > 0 && !batches_.empty(); --room_) {
    Batch& batch = batches_.front();
    const TimePoint at = batch.at;
    const core::Event event = std::move(batch.events[batch.told++]);
    if (batch.told == batch.events.size()) batches_.pop_front();
    if (event.type == core::EventType::kMemberJoined) --arrivals_;
    tell_(at, event);
  }
  is_dispatching_ = false;
}

void EventQueue::Clear() {
  batches_.clear();
  arrivals_ = 0;
}

}  // namespace muster::runtime
