#pragma once

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"

namespace muster::core {

// Determines whether this host has a reliable link to at least one member, and whether its own
// network is unstable (README.md, "A good link"). Lost probes alone do not show a local fault,
// because their targets may be down. After losses, this class therefore tests a link with a series
// of pings to a member that has just responded. The owner must report responses and outages, and
// call Run() at the time that next() returns.
class BestLink : public Part {
 public:
  // An outage of this host's network counts as flapping if it begins this soon after the previous
  // outage ended. The value is long enough to detect a network that alternates between 20 s down
  // and 20 s up, with any failure detection timeout up to 20 s.
  static constexpr Duration kRelapseWithin = Duration::Seconds(90);

  BestLink(Turn* turn, const View& view, Probes* probes)
      : Part(turn), view_(view), probes_(*probes) {}

  // Returns since when this host has had a reliable link to some peer, or Never() if it has none.
  TimePoint good_since() const { return good_since_; }
  bool is_lossy() const { return good_since_.is_never() && broken_rows_ >= kBrokenRows; }
  // Returns whether this host's network is unstable, because of packet loss or repeated outages.
  // The result stays true for one failure detection timeout after recovery, because peers can take
  // that long to declare this host failed.
  bool IsSick() const;
  // Returns whether a local outage that started at `began` would count as flapping, because the
  // previous outage has not ended, or ended less than kRelapseWithin earlier.
  bool IsRelapse(TimePoint began) const;
  // Returns the peer being pinged if it has responded kGoodAnswers times in a row, or else null.
  const MemberView* good_peer() const {
    return is_testing() && answers_ >= kGoodAnswers ? view_.FindOther(peer_) : nullptr;
  }
  bool uses_tcp() const { return uses_tcp_; }
  // Returns how long this host may go without a reliable link before that counts as a fault.
  Duration patience() const;

  // Call this when probes are being lost. For the next few probe periods, a response from a peer
  // then starts a series of pings that tests the link to that peer.
  void Doubt();
  // Records a response that came directly from `peer`, which may start a test of that link.
  void OnEcho(const HostId& peer, bool is_over_tcp);
  // Records the result of a probe that this class has sent.
  void OnResult(const Flight& flight, bool is_answered);
  // Records a local outage that started at `began`: no peer has responded since then or, if
  // `is_stall` is true, this process was not running.
  void OnOutage(TimePoint began, bool is_stall);
  bool is_out() const { return is_out_; }

  TimePoint next() const { return turn_.is_leaving() ? TimePoint::Never() : ping_at_; }
  void Run();

 private:
  // A link counts as good after this many consecutive ping responses, which a host with 70% packet
  // loss rarely achieves.
  static constexpr int kGoodAnswers = 6;
  // This host is considered to lose packets once this many link tests (series of pings) have ended
  // with an unanswered ping. Fewer failures can also be caused by crashed peers or a new partition.
  static constexpr int kBrokenRows = 3;

  bool is_testing() const { return !ping_at_.is_never(); }
  bool NeedsLinkTest() const;
  Duration period() const;
  void ResetLossCounts();
  void EndPingSeries();
  void BeginFaultEpisode(TimePoint began);

  const View& view_;
  Probes& probes_;
  // The next five fields describe the current link test, which is a series of pings to `peer_`.
  HostId peer_;
  bool uses_tcp_ = false;
  TimePoint row_began_;
  int answers_ = 0;
  TimePoint ping_at_ = TimePoint::Never();

  TimePoint doubt_until_;
  TimePoint sure_at_;  // when a link last passed a test, or when link testing began
  // The number of link tests (series of pings) that have failed since `sure_at_`, up to
  // kBrokenRows.
  int broken_rows_ = 0;
  // The peer of the last failed link test. The first failure since `sure_at_` is not recorded here,
  // because the start of a partition also makes one test fail.
  HostId broken_peer_;
  // How often consecutive failed link tests had different peers. Losses on one link may be the
  // peer's fault, but losses on several links indicate a local fault.
  int changes_of_peer_ = 0;
  TimePoint good_since_ = turn_.now;
  bool has_had_spell_ = false;
  bool is_out_ = false;
  HostId answerer_;  // the last member to respond since the latest outage began
  bool have_several_answered_ = false;
  bool is_sick_ = false;  // the latest outage showed this host to be unstable
};

}  // namespace muster::core
