#pragma once

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Finds out whether this host has a good link to anybody, and whether it is sick (README.md, "A
// good link"). Lost probes do not tell, because their targets may be dead. So while it is in doubt,
// it pings a member that has just answered.
class BestLink : public Part {
 public:
  // A second spell without a good link counts if it begins this soon after the first. That covers a
  // fault that is 20 s on and 20 s off, at any tolerance up to 20 s.
  static constexpr Duration kRelapseWithin = Duration::Seconds(90);

  BestLink(Turn* turn, const View& view, Probes* probes)
      : Part(turn), view_(view), probes_(*probes) {}

  // Since when the host has always had a good link. Never: it has none.
  TimePoint good_since() const { return good_since_; }
  bool is_lossy() const { return good_since_.is_never() && broken_rows_ >= kBrokenRows; }
  // A sickness counts for a tolerance after its end, because that is how old a verdict is.
  bool IsSick() const;
  // Whether a spell that began at this time would be a second one.
  bool IsRelapse(TimePoint began) const;
  // The member whose link is good, while that is being tested. Otherwise null.
  const MemberView* good_peer() const {
    return is_testing() && answers_ >= kGoodAnswers ? view_.FindOther(peer_) : nullptr;
  }
  bool uses_tcp() const { return uses_tcp_; }
  // So long it may take to find a good link.
  Duration patience() const;

  // Probes are lost. It tests a link for a while.
  void Doubt();
  // A member has answered on our own path.
  void OnEcho(const HostId& peer, bool is_over_tcp);
  // The end of a probe that this class has sent.
  void OnResult(const Flight& flight, bool is_answered);
  // Nothing has come back since then, or the host has stood still.
  void OnOutage(TimePoint began, bool is_stall);
  bool is_out() const { return is_out_; }

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : ping_at_; }
  void Run();

 private:
  // A good link answers so many pings in a row. A host that loses 70 % of its packets has none.
  static constexpr int kGoodAnswers = 6;
  // Fewer rows can also break because their members have died, or because a cut begins.
  static constexpr int kBrokenRows = 3;

  bool is_testing() const { return !ping_at_.is_never(); }
  bool IsInDoubt() const;
  Duration period() const;
  void BeSure();
  void BreakRow();
  void BeginSpell(TimePoint began);

  const View& view_;
  Probes& probes_;
  // The row of pings that is under way.
  HostId peer_;
  bool uses_tcp_ = false;
  TimePoint row_began_;
  int answers_ = 0;
  TimePoint ping_at_ = TimePoint::Never();

  TimePoint doubt_until_;
  TimePoint sure_at_;  // the last good row, or the start of the doubt
  // Since then. The losses of a single link may be those of its other end.
  int broken_rows_ = 0;
  HostId broken_peer_;       // not of the first row, which a cut breaks, too
  int changes_of_peer_ = 0;  // among those
  TimePoint good_since_ = turn_.now;
  bool has_had_spell_ = false;
  bool is_out_ = false;
  HostId answerer_;  // the last one since a spell or an outage began
  bool have_several_answered_ = false;
  bool is_sick_ = false;  // in the last spell
};

}  // namespace muster::core
