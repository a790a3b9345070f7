#include "src/api/context/held_reads.h"

#include <algorithm>
#include <utility>

namespace muster::api {

void HeldReads::Add(Needs needs, TimePoint deadline, std::function<void()> go_on) {
  held_.push_back({needs, deadline, backend_.now(), std::move(go_on)});
  Plan();
}

void HeldReads::Plan() {
  if (timer_ != 0 || held_.empty()) return;
  timer_ = timers_.Set(backend_.now() + kLookEvery, [this] { Look(); });
}

void HeldReads::Look() {
  timer_ = 0;
  const standing::Facts facts = backend_.facts();
  for (Held& each : std::exchange(held_, {})) {
    if (each.needs.name && AwaitsName(facts)) each.list_awaited_since = facts.now;
    const TimePoint end = std::min(each.deadline, each.list_awaited_since + standing::kHoldMax);
    const bool waits = facts.now < end && each.needs.IsPending(facts);
    waits ? held_.push_back(std::move(each)) : each.go_on();
  }
  Plan();
}

void HeldReads::End() {
  timers_.Cancel(std::exchange(timer_, 0));
  for (const Held& each : std::exchange(held_, {})) each.go_on();
}

}  // namespace muster::api
