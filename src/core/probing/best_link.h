#pragma once

#include <algorithm>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/probing/prober.h"

namespace muster::core {

// Finds out whether this host itself is well. Lost probes do not tell, because their targets may be
// dead, or behind a broken link. So while probes are lost, it pings one member that it still hears.
// The host is sick only while it has no good link at all.
class BestLink : public Part {
 public:
  BestLink(Turn* turn, const View& view, Prober* prober);

  // Since when the host has always had a good link.
  TimePoint well_since() const { return well_since_; }
  // The same, but a sickness that may just be beginning counts, too.
  TimePoint sure_since() const { return std::max(well_since_, unanswered_at_); }

  void OnDatagram(const HostId& sender) { last_heard_ = sender; }
  void OnAnswer(const Flight& flight, AnswerPath path);
  // A host that stands still has no link.
  void OnStall(Duration stall);
  // Nor has one whose probes nobody answers. A probation must not end before such losses add up.
  void NoteSilence(TimePoint no_echo_since);
  // At the end of each call: begins to ping if probes were lost.
  void NoteLosses();
  void Forget(const HostId& id);

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : ping_at_; }
  void Run();
  void Check() const;

 private:
  const View& view_;
  Prober& prober_;
  HostId peer_;  // the other end of the link that is tried
  HostId last_heard_;
  HostId last_answerer_;  // since the last ping
  int answers_in_a_row_ = 0;
  bool is_answered_ = false;
  bool uses_tcp_ = false;  // the last answer came that way
  TimePoint lossy_at_;     // the last time at which many probes were lost
  TimePoint good_at_;      // the last time at which the link was good
  TimePoint well_since_;
  TimePoint unanswered_at_;  // the last time at which nothing had come back for a while
  TimePoint ping_at_ = TimePoint::Never();
};

}  // namespace muster::core
