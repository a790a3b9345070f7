#pragma once

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Determines whether this host has a good link to any member, and whether it is unstable
// (README.md, "A good link"). Lost probes prove nothing, because their targets may be dead. So
// after losses, it sends a series of pings to a member that has just responded. The owner must
// report responses and outages, and call Run() at next().
class BestLink : public Part {
 public:
  // An outage counts as flapping if it begins this soon after the previous one. That covers a fault
  // that is 20 s on and 20 s off, at any failure detection timeout up to 20 s.
  static constexpr Duration kRelapseWithin = Duration::Seconds(90);

  BestLink(Turn* turn, const View& view, Probes* probes)
      : Part(turn), view_(view), probes_(*probes) {}

  // Returns since when this host has had a reliable link to some peer, or Never() if it has none.
  TimePoint good_since() const { return good_since_; }
  bool is_lossy() const { return good_since_.is_never() && broken_rows_ >= kBrokenRows; }
  // Returns whether this host's network is unstable. This stays true for one failure detection
  // timeout after recovery, because failure declarations lag by that long.
  bool IsSick() const;
  // Returns whether an outage that began at this time would count as flapping.
  bool IsRelapse(TimePoint began) const;
  // Returns the peer being pinged if it has responded kGoodAnswers times in a row, or else null.
  const MemberView* good_peer() const {
    return is_testing() && answers_ >= kGoodAnswers ? view_.FindOther(peer_) : nullptr;
  }
  bool uses_tcp() const { return uses_tcp_; }
  // Returns how long this host may go without a reliable link before that counts as a fault.
  Duration patience() const;

  // Enables link testing for a while. Call it when probes are being lost.
  void Doubt();
  // Records a response that came directly from `peer`, which may start a test of that link.
  void OnEcho(const HostId& peer, bool is_over_tcp);
  // Records the result of a probe that this class has sent.
  void OnResult(const Flight& flight, bool is_answered);
  // Records that no response has arrived since `began`, or that the process was stalled.
  void OnOutage(TimePoint began, bool is_stall);
  bool is_out() const { return is_out_; }

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : ping_at_; }
  void Run();

 private:
  // A link counts as good after this many consecutive ping responses, which a host with 70% packet
  // loss rarely achieves.
  static constexpr int kGoodAnswers = 6;
  // This many failed ping series indicate packet loss. Fewer can also result from crashed peers or
  // the start of a partition.
  static constexpr int kBrokenRows = 3;

  bool is_testing() const { return !ping_at_.is_never(); }
  bool NeedsLinkTest() const;
  Duration period() const;
  void ResetLossCounts();
  void EndPingSeries();
  void BeginFaultEpisode(TimePoint began);

  const View& view_;
  Probes& probes_;
  // The current series of pings.
  HostId peer_;
  bool uses_tcp_ = false;
  TimePoint row_began_;
  int answers_ = 0;
  TimePoint ping_at_ = TimePoint::Never();

  TimePoint doubt_until_;
  TimePoint sure_at_;  // when a link last proved good, or testing began
  // The next three fields describe the ping series that have failed since `sure_at_`. Changes of
  // peer are counted because the losses on a single link may be the peer's fault.
  int broken_rows_ = 0;
  // The target of the last failed ping series. The first failure is not recorded here, because the
  // start of a partition also causes one.
  HostId broken_peer_;
  int changes_of_peer_ = 0;
  TimePoint good_since_ = turn_.now;
  bool has_had_spell_ = false;
  bool is_out_ = false;
  HostId answerer_;  // the last member to respond since the latest outage began
  bool have_several_answered_ = false;
  bool is_sick_ = false;  // the latest outage showed this host to be unstable
};

}  // namespace muster::core
