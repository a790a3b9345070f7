#include "src/api/context/held_reads.h"

#include <utility>

namespace muster::api {

void HeldReads::Add(standing::List list, TimePoint until, std::function<void()> go_on) {
  held_.push_back({list, until, std::move(go_on)});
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
    const bool waits = facts.now < each.until && IsOnItsWay(facts, each.list);
    waits ? held_.push_back(std::move(each)) : each.go_on();
  }
  Plan();
}

void HeldReads::End() {
  timers_.Cancel(std::exchange(timer_, 0));
  for (const Held& each : std::exchange(held_, {})) each.go_on();
}

}  // namespace muster::api
