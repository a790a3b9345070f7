#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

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

// Determines whether this member has all events and values that its peers have (CATCH_UP.md). It
// has *matched* a peer if their digests are equal, or after an *audit*: the peer has listed all
// marks (version vector entries) that differ, and this member has reached each of them. The caller
// must send a request to TakeAsk() at ask_at(), and call Run() at complete_at().
class CatchUp {
 public:
  // After this many probe periods without evidence of being up to date, this member queries a peer.
  // That is needed because probes over TCP carry no digest (checksum) of the peer's events.
  static constexpr int64_t kPeriodsUntilAsk = 5;
  // This long after a join, all reachable members are expected to be in the member list.
  static constexpr Duration kDiscoveryTime = Duration::Seconds(10);
  // Unless a peer reports that its data is complete, a joining member synchronizes with all peers,
  // or with kSample of them if there are more than kFewPeers. A sample of 64 would slow down the
  // start of 128 agents by a tenth.
  static constexpr size_t kFewPeers = 64;
  static constexpr size_t kSample = 24;
  // The first request timeout after a join. It doubles up to one probe period.
  static constexpr Duration kFirstPatience = Duration::Millis(25);
  // Once this member has synchronized with this many peers, the request timeout is half a probe
  // period, because fast retries would slow down the simultaneous start of many members.
  static constexpr size_t kFastMatches = 4;
  static constexpr int kTriesPerPeer = 5;

  // `values_outlive_holders` is true if a value stays valid after the member that holds it is gone.
  // It is false for service registrations.
  CatchUp(const Turn& turn, const View& view, bool values_outlive_holders)
      : turn_(turn), view_(view), values_outlive_holders_(values_outlive_holders) {}

  Proof proof() const { return {evidence_at_, is_whole(), !missing_.empty()}; }
  // Returns whether the data is synchronized enough to serve to users. During the initial
  // synchronization, a new member can make this false again.
  bool is_whole() const;
  // Returns whether the initial synchronization has ended with no value missing. A joining peer
  // then needs to synchronize only with this member.
  bool is_complete() const { return is_current() && sync_.is_final && missing_.empty(); }

  void OnMember(const HostId& id);
  void OnAsk(const HostId& peer);
  // Returns whether to process a page of the version vector of `peer`. Pages are not numbered, so
  // the initial synchronization accepts them only from the peer that was queried last.
  bool Accepts(const HostId& peer) const;

  void OnMatch(const HostId& peer);
  // For each received page of a peer's version vector, call BeginList(), then Owe() for each entry
  // that is ahead of ours, and then EndList().
  void BeginList(const HostId& peer, bool is_first, bool is_peer_complete);
  void Owe(const Mark& mark);
  void EndList(bool is_last);
  // Records that a bulk transfer is making progress, which postpones the next request.
  void OnProgress() {
    evidence_at_ = progress_at_ = turn_.now;
    unanswered_ = 0;
  }
  // Call this when the local version vector entry of `subject` (a sender or key) has advanced.
  void OnMark(const HostId& subject, const Sequence& latest);

  // Returns when to query a peer, unless regular traffic first shows that we are up to date.
  TimePoint ask_at() const;
  // Returns the peer to ask now, or null if there is none.
  const MemberView* TakeAsk();
  // Resets the back-off. Call it if no request was sent to the peer from TakeAsk().
  void Postpone() { unanswered_ = 0; }

  // Returns when Run() will end the initial synchronization.
  TimePoint complete_at() const;
  void Run();

 private:
  // One agent process of a member.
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
    bool is_next_due = false;       // we have caught up with `asked`, so query the next peer
    HostId asked = {};              // the peer that was queried last
    std::set<HostId> matched = {};  // the live peers that we have caught up with
  };
  struct Audit {
    Process peer;
    bool is_peer_complete;  // whether the peer reported that its own data is complete
    bool is_listed;
    // The peer's version vector entries that are still ahead of ours, by sender or key.
    LookupMap<HostId, Sequence> owed;
  };
  struct MissingValue {
    Sequence rank;
    Process holder;
  };

  bool is_current() const { return sync_.met_at == turn_.proofs.met_at; }
  void RestartSyncIfStale();
  void Finish();
  bool NeedsMatch(const HostId& peer) const;
  // Returns the peer that accepted our join, if it is up and we have yet to synchronize with it.
  // Otherwise returns null.
  const MemberView* UnmatchedSponsor() const;
  const MemberView* NextUnmatched();
  // Returns the next live member in round-robin order, or null if there is none.
  const MemberView* NextPeer(bool only_unmatched = false);
  // Returns whether a peer that is still running has listed events or values that we still lack.
  bool HasMissingMarks() const;
  bool IsAlive(const HostId& id) const;

  const Turn& turn_;
  const View& view_;
  const bool values_outlive_holders_;
  TimePoint evidence_at_;
  Sync sync_;
  std::optional<Audit> audit_;
  // The retained values that peers listed during an initial synchronization, but that have not
  // arrived, by key id. Entries are kept when a comparison with another peer begins.
  std::map<HostId, MissingValue> missing_;

  // The positions of NextPeer(false) and NextPeer(true) in the member table.
  size_t places_[2] = {turn_.self_tag(), turn_.self_tag()};
  TimePoint asked_at_;
  TimePoint progress_at_;  // when a comparison with a peer or a bulk transfer last advanced
  int unanswered_ = 0;
};

}  // namespace muster::core::events
