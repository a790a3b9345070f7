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

// Determines whether this member has everything that its peers have (CATCH_UP.md). It has *matched*
// a peer if their digests are equal, or after an *audit*: the peer has listed all marks that
// differ, and this member has reached each of them. The caller sends the requests.
class CatchUp {
 public:
  // Without evidence for this many periods, a peer is asked. Probes over TCP carry no digests.
  static constexpr int64_t kPeriodsUntilAsk = 5;
  // This long after a meeting, the members that can be reached are expected to be in the list.
  static constexpr Duration kDiscoveryTime = Duration::Seconds(10);
  // If no peer is complete, all must be matched. Among more than kFewPeers, a sample is enough. One
  // of 64 would slow down the start of 128 agents by a tenth.
  static constexpr size_t kFewPeers = 64;
  static constexpr size_t kSample = 24;
  // The first timeout of a request after a meeting. It doubles up to a period.
  static constexpr Duration kFirstPatience = Duration::Millis(25);
  static constexpr size_t kFastMatches = 4;  // afterwards, the timeout is half a period
  static constexpr int kTriesPerPeer = 5;

  // `values_outlive_holders` is false for services, which end with their member.
  CatchUp(const Turn& turn, const View& view, bool values_outlive_holders)
      : turn_(turn), view_(view), values_outlive_holders_(values_outlive_holders) {}

  Proof proof() const { return {evidence_at_, is_whole(), !missing_.empty()}; }
  // Whether users may rely on the set. Unless it is complete, a new member can revoke that.
  bool is_whole() const;
  // Whether peers may rely on the set.
  bool is_complete() const { return is_current() && sync_.is_final && missing_.empty(); }

  void OnMember(const HostId& id);
  void OnAsk(const HostId& peer);
  // Whether a list of this peer counts. A list does not say which page it is, so during the initial
  // synchronization, only that of the last peer asked does.
  bool Accepts(const HostId& peer) const;

  void OnMatch(const HostId& peer);
  // For each list of an audit, call BeginList, Owe for each mark that we lack, and EndList.
  void BeginList(const HostId& peer, bool is_first, bool is_peer_complete);
  void Owe(const Mark& mark);
  void EndList(bool is_last);
  // Values arrive in bulk.
  void OnProgress() {
    evidence_at_ = progress_at_ = turn_.now;
    unanswered_ = 0;
  }
  // Our mark of this subject has moved.
  void OnMark(const HostId& subject, const Sequence& latest);

  // When a peer must be asked, because no evidence arrives unrequested.
  TimePoint ask_at() const;
  // Returns the peer to ask now, or null if there is none.
  const MemberView* TakeAsk();
  // That peer was not asked after all, so its timeout must not grow.
  void Postpone() { unanswered_ = 0; }

  // When Run() makes a whole set complete.
  TimePoint complete_at() const;
  void Run();

 private:
  // One agent process of a member.
  struct Process {
    HostId id;
    uint64_t boot;
    friend bool operator==(const Process&, const Process&) = default;
  };
  // The initial synchronization, which starts again at each meeting.
  struct Sync {
    TimePoint met_at = TimePoint::Never();
    bool is_final = false;
    bool has_matched = false;
    bool is_next_due = false;       // the last peer asked is matched
    HostId asked = {};              // the last peer asked
    std::set<HostId> matched = {};  // only members that are up
  };
  struct Audit {
    Process peer;
    bool is_peer_complete;  // at its first list
    bool is_listed;
    LookupMap<HostId, Sequence> owed;  // by subject
  };
  struct MissingValue {
    Sequence rank;
    Process holder;
  };

  bool is_current() const { return sync_.met_at == turn_.proofs.met_at; }
  void NoticeMeeting();
  void Finish();
  bool NeedsMatch(const HostId& peer) const;
  // The member that has admitted this one, if it is up and not matched yet.
  const MemberView* UnmatchedSponsor() const;
  const MemberView* NextUnmatched();
  // The live member that comes next in the table, in a circle.
  const MemberView* NextPeer(bool only_unmatched = false);
  // Whether a live process has listed marks that we have not reached.
  bool IsInDebt() const;
  bool IsAlive(const HostId& id) const;

  const Turn& turn_;
  const View& view_;
  const bool values_outlive_holders_;
  TimePoint evidence_at_;
  Sync sync_;
  std::optional<Audit> audit_;
  // The values that an initial synchronization has not received, by subject. They outlast audits.
  std::map<HostId, MissingValue> missing_;

  size_t places_[2] = {turn_.self_tag(), turn_.self_tag()};  // of NextPeer(), by its argument
  TimePoint asked_at_;
  TimePoint progress_at_;  // of an audit or a transfer
  int unanswered_ = 0;
};

}  // namespace muster::core::events
