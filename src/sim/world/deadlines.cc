#include "src/sim/world/deadlines.h"

#include <algorithm>

namespace muster::sim {

TimePoint Deadlines::Ask(int host) const {
  const SimHost& machine = hosts_[host];
  return machine.clock.ToTrue(machine.process()->NextDeadline());
}

TimePoint Deadlines::Latest(int host, TimePoint deadline) const {
  return std::max(deadline + At(host).lateness, At(host).called_at);
}

void Deadlines::Arm(int host) {
  At(host).next = Ask(host);
  Push(host);
}

void Deadlines::Push(int host) {
  Timer& timer = At(host);
  if (timer.next.is_never()) return;
  const TimePoint at = std::max(timer.next + timer.lateness, timeline_.now());
  if (at >= timer.queued) return;  // an earlier event is queued; it checks again
  timer.queued = at;
  timeline_.Push(at, SimEvent::Kind::kDeadline, host, hosts_[host].run());
}

void Deadlines::ArmAnew(int host) {
  NoteCall(host);
  At(host).queued = TimePoint::Never();
  if (hosts_[host].is_running()) Arm(host);
}

void Deadlines::SetLateness(int host, Duration lateness) {
  At(host).lateness = lateness;
  ArmAnew(host);
}

bool Deadlines::IsDue(const SimEvent& event) {
  const SimHost& machine = hosts_[event.host];
  Timer& timer = At(event.host);
  if (machine.run() != event.run || timer.queued != timeline_.now()) return false;
  timer.queued = TimePoint::Never();
  if (!machine.is_running() || !machine.cpu().is_on()) return false;
  if (timer.next + timer.lateness <= timeline_.now()) return true;
  Push(event.host);
  return false;
}

}  // namespace muster::sim
