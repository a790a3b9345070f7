#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/common/ports.h"
#include "src/core/common/stats.h"
#include "src/core/common/turn.h"
#include "src/core/events/messages.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Determines whether this member has all events and retained values that its peers have, so that
// users can be told when data may be stale (CATCH_UP.md). Members compare version vectors, which
// have one entry (Mark) for the last event of each sender and for the version of each key.
//
// This member has caught up with ("matched") a peer if the checksums of their version vectors are
// equal. It has also caught up after a full comparison ("audit"), in which the peer lists the
// entries that differ, and this member receives everything that it lacked. Such a comparison also
// matches the members that the peer had matched before, if the peer names them in a MatchReport.
//
// This class sends nothing. At the time ask_at(), the owner must start a comparison with the peer
// that TakeAsk() returns. At the time complete_at(), the owner must call Run().
class CatchUp {
 public:
  // After this many probe periods without evidence of being up to date, this member queries a peer.
  // That is needed because probes over TCP carry no digest (checksum) of the peer's events.
  static constexpr int64_t kPeriodsUntilAsk = 5;
  // This long after a join, all reachable members are expected to be in the member list.
  static constexpr Duration kDiscoveryTime = Duration::Seconds(10);
  // A joining member synchronizes with every live peer, or with only kSample peers if there are
  // more than kFewPeers. It stops early once it has caught up with a peer that has finished its own
  // initial synchronization. A sample of 64 would make 128 agents start 10% more slowly.
  static constexpr size_t kFewPeers = 64;
  static constexpr size_t kSample = 24;
  // The timeout of the first synchronization request after a join. It doubles with each unanswered
  // request, up to one probe period.
  static constexpr Duration kFirstPatience = Duration::Millis(25);
  // Once this member has synchronized with this many peers of a sample, the request timeout is half
  // a probe period, because fast retries would slow down the simultaneous start of many members.
  static constexpr size_t kFastMatches = 4;
  static constexpr int kTriesPerPeer = 5;

  // `values_outlive_holders` is true if a value stays valid after the member that holds it is gone.
  // It is false for service registrations.
  CatchUp(const Turn& turn, const View& view, bool values_outlive_holders)
      : turn_(turn), view_(view), values_outlive_holders_(values_outlive_holders) {}

  Proof proof() const { return {evidence_at_, is_whole(), !missing_.empty()}; }
  // Returns whether this member has caught up with enough peers to serve its events and values to
  // users. Until the initial synchronization ends, the result can return to false when a new peer
  // appears, because that peer may have data that we lack.
  bool is_whole() const;
  // Returns whether the initial synchronization has ended with no value missing. A joining peer
  // then needs to synchronize only with this member.
  bool is_complete() const { return is_current() && sync_.is_final && missing_.empty(); }

  void OnMember(const HostId& id);
  void OnAsk(const HostId& peer);
  // Returns whether to process a page of the version vector of `peer`. A page does not identify the
  // request that it responds to, so during the initial synchronization only pages from the most
  // recently queried peer are accepted.
  bool Accepts(const HostId& peer) const;

  // Returns what to add to the first request of a comparison with `peer`. Above kFewPeers, it is
  // set only once a member has left kTriesPerPeer requests unanswered, because the link to that
  // member may be blocked.
  ReportRequest RequestReport(const HostId& peer);
  // Returns the members whose events and values this member has, in response to `peer`.
  MatchReport ReportFor(const HostId& peer, const ReportRequest& request) const;

  // Records that this member has every event and value that `peer` has.
  void OnMatch(const HostId& peer);
  // For each received page of a peer's version vector, call BeginList(), then Owe() for each entry
  // that is ahead of ours, and then EndList().
  void BeginList(const HostId& peer, bool is_first, bool is_peer_complete,
                 const MatchReport& report);
  void Owe(const Mark& mark);
  void EndList(bool is_last);
  // Records that a bulk download of retained values (see Transfer) has advanced. This postpones the
  // next synchronization request.
  void OnProgress() {
    evidence_at_ = progress_at_ = turn_.now;
    unanswered_ = 0;
  }
  // Call this when the local version vector entry of `subject` (a sender or key) has advanced.
  void OnMark(const HostId& subject, const Sequence& latest);

  // Returns when to send the next synchronization request to a peer. The time moves later whenever
  // regular traffic shows that this member is up to date.
  TimePoint ask_at() const;
  // Chooses the peer for the synchronization request that is due, and records the attempt. Returns
  // null if no peer is alive.
  const MemberView* TakeAsk();
  // Resets the retry back-off. Call it after deciding not to send a synchronization request yet, so
  // that the attempt does not count as unanswered.
  void Postpone() { unanswered_ = 0; }

  // Returns when Run() will end the initial synchronization.
  TimePoint complete_at() const;
  void Run();

 private:
  // Identifies one agent process by its member id and start time (`boot`), so that a restarted peer
  // can be told from its previous process.
  struct Process {
    HostId id;
    uint64_t boot;
    friend bool operator==(const Process&, const Process&) = default;
  };
  // The state of the initial synchronization, which restarts when this member gets its first peer
  // or joins members that it did not know (Proofs::met_at).
  struct Sync {
    TimePoint met_at = TimePoint::Never();
    bool is_final = false;
    bool has_matched = false;
    bool is_next_due = false;           // we have caught up with `asked`, so query the next peer
    bool has_timed_out = false;         // a peer has left kTriesPerPeer requests unanswered
    HostId asked = {};                  // the peer that was queried last
    std::set<HostId> matched = {};      // the live peers that we have caught up with
    std::set<HostId> relayed = {};      // further live members that such a peer had caught up with
    ReportRequest report_request = {};  // the last one that was sent
  };
  // A comparison of version vectors with one peer. It ends when the peer has listed all entries
  // that differ, and we have received the events and values that we lacked.
  struct Audit {
    Process peer;
    bool is_peer_complete;  // the peer reported that it has finished its initial synchronization
    bool is_listed;
    // The peer's version vector entries that are still ahead of ours, by sender or key.
    LookupMap<HostId, Sequence> owed;
    std::vector<HostId> relayed;  // the members that the peer had matched when the audit began
  };
  struct MissingValue {
    Sequence rank;
    Process holder;
  };
  // The live members that NextPeer() chooses from.
  enum class Among : uint8_t {
    kAll,
    kUnmatched,  // we have yet to catch up with them
    kReachable,  // they have responded to a direct probe
  };

  bool is_current() const { return sync_.met_at == turn_.proofs.met_at; }
  bool is_sampling() const { return view_.others_up() > kFewPeers; }
  void RestartSyncIfStale();
  void Finish();
  void FinishAudit();
  bool NeedsMatch(const HostId& peer) const;
  // Returns the peer that accepted our join, if it is up and we have yet to synchronize with it.
  // Otherwise returns null.
  const MemberView* UnmatchedSponsor() const;
  const MemberView* NextUnmatched();
  // Returns the next live member in round-robin order, or null if there is none.
  const MemberView* NextPeer(Among among = Among::kAll);
  // Returns whether a peer that is still running has listed events or values that we still lack.
  bool HasMissingMarks() const;
  bool IsAlive(const HostId& id) const;

  const Turn& turn_;
  const View& view_;
  const bool values_outlive_holders_;
  TimePoint evidence_at_;
  Sync sync_;
  std::optional<Audit> audit_;
  // The retained values that peers listed during an initial synchronization, but that we have not
  // received, indexed by the hash of their name and key. Entries survive a switch to another peer,
  // so that catching up with a peer that also lacks a value does not hide the loss.
  std::map<HostId, MissingValue> missing_;

  // The round-robin cursors of NextPeer() in the member table, one for each value of Among.
  size_t places_[3] = {turn_.self_tag(), turn_.self_tag(), turn_.self_tag()};
  TimePoint asked_at_;
  TimePoint progress_at_;  // when a comparison with a peer or a bulk transfer last advanced
  Duration shortest_rtt_;  // no response to the last request can arrive sooner
  int unanswered_ = 0;
};

}  // namespace muster::core::events
