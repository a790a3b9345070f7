#pragma once

#include <cstddef>
#include <vector>

#include "src/base/time.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// Keeps one event queued for the next deadline of each process, by its host's clock and lateness.
class Deadlines {
 public:
  Deadlines(Timeline* timeline, const HostTable& hosts) : timeline_(*timeline), hosts_(hosts) {}
  void AddHost() { timers_.emplace_back(); }

  // A new process has been made. It has no queued event yet.
  void Begin(int host) { At(host).queued = TimePoint::Never(); }
  // The process was called now, or could not be called until now. So earlier deadlines were not
  // missed.
  void NoteCall(int host) { At(host).called_at = timeline_.now(); }
  // Asks the process for its next deadline.
  void Arm(int host);
  // The same, if the deadline has moved in true time. The queued event becomes void.
  void ArmAnew(int host);
  void SetLateness(int host, Duration lateness);

  // Whether to call the process for this event. False if the event is void or too early, or if the
  // process cannot run now. Then it gets a new event when it can.
  bool IsDue(const SimEvent& event);
  // The next deadline in true time, as the process stated it after the last call.
  TimePoint next(int host) const { return At(host).next; }
  // The latest time at which that deadline must be served.
  TimePoint latest(int host) const { return Latest(host, At(host).next); }
  // The same for the deadline that the process states now.
  TimePoint LatestNow(int host) const { return Latest(host, Ask(host)); }

 private:
  struct Timer {
    TimePoint next = TimePoint::Never();
    TimePoint queued = TimePoint::Never();  // the earliest queued event; Never(): none
    TimePoint called_at;
    Duration lateness;
  };
  Timer& At(int host) { return timers_[static_cast<size_t>(host)]; }
  const Timer& At(int host) const { return timers_[static_cast<size_t>(host)]; }
  TimePoint Ask(int host) const;
  TimePoint Latest(int host, TimePoint deadline) const;
  void Push(int host);  // queues an event for `next`, unless an earlier one is queued

  Timeline& timeline_;
  const HostTable& hosts_;
  std::vector<Timer> timers_;
};

}  // namespace muster::sim
