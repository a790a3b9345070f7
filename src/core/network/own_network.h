#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/flight.h"
#include "src/core/common/ports.h"
#include "src/core/common/turn.h"
#include "src/core/members/view.h"
#include "src/core/network/best_link.h"
#include "src/core/network/hearing.h"
#include "src/core/network/links.h"

namespace muster::core {

// Assesses the local host's connectivity, so that other components do not blame peers for a local
// fault. It sends its own probes when the evidence is unclear. Callers must report every incoming
// message and probe result, and call Run() at the time that next() returns.
class OwnNetwork : public Part {
 public:
  // The worst local health score (S = 8 in section IV.A of the Lifeguard paper). 0 is healthy.
  static constexpr int kHealthMax = 8;
  // A member whose local health score (0 is healthy) is at least this high may be losing packets
  // itself. It is therefore avoided for indirect probes, and does not report peers as lossy.
  static constexpr int kUnwell = 4;
  // Two successful probes count as evidence that the local network works only if they were sent at
  // least this far apart.
  static constexpr Duration kTripsApart = Duration::Millis(500);

  OwnNetwork(Turn* turn, View* view, Probes* probes);

  // ---- Connectivity state (hearing.h documents the methods that forward to `hearing_`) ----
  bool is_isolated() const { return hearing_.is_isolated(); }
  TimePoint isolated_since() const { return hearing_.isolated_since(); }
  bool is_deaf() const { return hearing_.is_deaf(); }
  TimePoint deaf_since() const { return hearing_.deaf_since(); }
  bool HearsNobody(TimePoint now) const { return hearing_.HearsNobody(now); }
  bool IsLonely() const { return hearing_.IsLonely(); }
  bool HasBeenLonelyForLong() const { return hearing_.HasBeenLonelyFor(Hearing::kLonelyAfter); }
  TimePoint last_heard() const { return hearing_.last_heard(); }
  TimePoint LastAnswerOf(const HostId& id) const { return hearing_.LastAnswerOf(id); }
  bool IsMissed(const MemberView& member) const { return hearing_.IsMissed(member); }
  bool is_awaiting() const { return hearing_.is_awaiting(); }
  bool awaits_first_sign() const { return hearing_.awaits_first_sign(); }
  // Returns whether the links to all tested peers lose packets. It is false during a total outage.
  bool IsLossy() const;
  // Returns the connectivity flags (wire::Note) that this host announces, such as "no udp". An
  // outage does not clear the flags.
  uint32_t notes() const { return links_.notes(); }
  // Returns whether this host is unstable: it loses packets, or has had two outages in close
  // succession. Only an unstable host may be put on probation (flap damping).
  bool IsSick() const { return best_.IsSick(); }
  // Call this when peers have put this host on probation (flap damping) for `reason`. Returns true
  // if there is evidence that our network is stable. Otherwise returns false, and probes `heard`, a
  // member from which a message has just arrived, to obtain that evidence.
  bool ConfirmWell(wire::Reason reason, const HostId& heard);
  // Returns since when this host has had a reliable link to some peer, or Never() if it has none.
  TimePoint good_since() const { return best_.good_since(); }
  // Returns whether our own network has demonstrably worked after `since`: two probes sent at least
  // kTripsApart apart have succeeded, and the last response is recent. This guards against
  // declaring a peer failed during a local outage.
  bool HasWorkedSince(TimePoint since) const;
  // Returns whether an unanswered probe must not count against its target (is "void"), because this
  // host was running late or may be isolated.
  bool IsVoid(const Flight& flight) const;
  // Returns whether it is useless to retry a probe through other members or over TCP. That is the
  // case if this host may be isolated: no peer at all responded during an earlier probe, and none
  // has responded since.
  bool IsPointless() const { return void_at_answers_ == answers_ && MayBeCutOff(); }
  // Returns a member that has just responded to several pings in a row, or null. While many probes
  // are lost, it is the preferred relay for indirect probes, because randomly chosen members may
  // all be down.
  const MemberView* good_peer() const { return best_.good_peer(); }

  // ---- Incoming messages ----
  bool OnPacket(const Source& source, bool is_answer);
  bool OnFrame(const HostId& sender);
  void OnWelcome() { hearing_.OnWelcome(); }
  void SetAwaiting(bool is_awaiting) { hearing_.SetAwaiting(is_awaiting); }

  // ---- Our probes ----
  // Call this before sending the probe `flight` to `target`, so that IsVoid() can later tell
  // whether any peer responded while the probe was outstanding.
  void OnProbe(const MemberView& target, Flight* flight);
  // Records a response to one of our probes. `peer` is the probed member, or a member that we asked
  // to probe on our behalf.
  void OnEcho(const HostId& peer, bool is_over_tcp);
  void OnAnswer(const Flight& flight, AnswerPath path);
  // Call this when a member responds to a ping that we sent on behalf of another member.
  void OnRelayedAnswer(const HostId& id) { hearing_.NoteAnswer(id); }
  // Records that the host at `address` refused our connection, or belongs to another cluster.
  // Either response shows that the local network works. `id` is zero if the address is not that of
  // a member.
  void OnRefusal(const HostId& id, const Address& address);
  void OnLinkSilent(const Flight& flight) { best_.OnResult(flight, false); }
  void OnVoid(const Flight& flight);
  // Call this when many recent probes were lost.
  void OnLosses() { best_.Doubt(); }
  // Adds `count` to the local health score, where higher is worse. Late probes, unresponsive
  // relays, refuted suspicions about this member and local delays raise the score. Each successful
  // probe lowers it by one.
  void AddDoubts(int count);
  // Returns Lifeguard's local health score, from 0 (healthy) to kHealthMax.
  int health() const { return view_.table().self().health; }

  // ---- Notifications from the node ----
  void OnStall(Duration stall);
  void OnChange(const Change& change);
  // Call this when the member table has changed without a call to OnChange(), for example because
  // the entry of a failed member has expired.
  void OnTable() { hearing_.OnChange(); }
  void Forget(const HostId& id) { hearing_.Forget(id); }

  TimePoint next() const;
  void Run();
  void Check() const;

 private:
  bool MayBeCutOff() const { return !hearing_.IsLonely() && good_peer() == nullptr; }
  TimePoint outage_at() const;
  void AskIfUnanswered(const HostId& heard);
  void AskForEcho(const HostId& id);
  void AskWhetherCutOff();

  View& view_;
  Probes& probes_;
  Hearing hearing_;
  BestLink best_;
  Links links_;
  uint64_t answers_ = 0;  // counts signs that our network works: responses and refused connections
  // The value of `answers_` when a probe result was last ignored because no peer at all responded
  // during that probe. While it equals `answers_`, there has been no response since.
  uint64_t void_at_answers_ = UINT64_MAX;
  // The send times of recent successful probes, in ascending order, for HasWorkedSince(). Of the
  // times that are at least kTripsApart before the newest, only the latest is kept.
  std::vector<TimePoint> trips_;
  TimePoint last_trip_done_;
};

}  // namespace muster::core
