#pragma once

#include <cstddef>
#include <cstdint>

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

// Finds out whether this member has had all that its peers have (CATCH_UP.md). An equal digest
// shows that. Under steady traffic there may be none. Then an *audit* does: a peer lists all marks
// that differ, and this member reaches each of them.
class CatchUp {
 public:
  // Without evidence for so many periods, a peer is asked. Probes over TCP carry no digests.
  static constexpr int64_t kPeriodsUntilAsk = 5;
  // A member that has run for so long is taken to have caught up itself.
  static constexpr Duration kSettled = Proofs::kSettled;
  // In a larger cluster, a mass start must not burden one member.
  static constexpr size_t kFewMembers = 64;
  // After a meeting, a witness gets this long to answer. The time doubles up to a period.
  static constexpr Duration kFirstPatience = Duration::Millis(25);
  static constexpr int kTriesPerWitness = 5;

  CatchUp(const Turn& turn, const View& view) : turn_(turn), view_(view) {}

  Proof proof() const { return {evidence_at_, is_whole()}; }
  bool is_whole() const { return matched_at_ >= turn_.proofs.met_at; }
  // After a meeting, only one *witness* counts: two newcomers would agree with each other.
  bool Believes(const Source& peer);

  // ---- Of a peer that it believes ----
  void OnMatch(const HostId& peer);
  // One list of an audit: BeginList, Owe for each mark that we lack, EndList.
  void BeginList(const HostId& peer, bool is_first);
  void Owe(const Mark& mark);
  void EndList(bool is_last);
  // Values arrive in bulk.
  void OnProgress() {
    evidence_at_ = turn_.now;
    unanswered_ = 0;
  }

  // Our mark of this subject has moved.
  void OnMark(const HostId& subject, const Sequence& latest);

  // When a peer must be asked, because no evidence comes by itself.
  TimePoint ask_at() const;
  // The peer to ask now. Null: there is none.
  const MemberView* TakeAsk();
  // That peer is not asked yet, so it is not silent.
  void Postpone() { unanswered_ = 0; }

 private:
  enum class Audit : uint8_t { kNone, kListing, kFetching };

  void NoticeMeeting();
  void ChooseWitness();
  void SetWitness(const MemberView* member);
  // The live member that comes next in the table, in a circle.
  const MemberView* NextPeer();
  // A run of a live member has marks that we have not reached.
  bool IsInDebt() const;
  bool IsSettled(const MemberView& member) const;
  bool IsAlive(const HostId& id) const;

  const Turn& turn_;
  const View& view_;
  TimePoint matched_at_;
  TimePoint evidence_at_;
  TimePoint met_at_ = TimePoint::Never();  // the meeting that the fields below belong to
  uint64_t witness_epoch_ = 0;             // when it was chosen
  HostId witness_;
  size_t place_ = turn_.self_tag();  // of NextPeer()
  TimePoint asked_at_;
  int unanswered_ = 0;
  Audit audit_ = Audit::kNone;
  HostId auditor_;  // the peer whose marks are owed
  uint64_t auditors_boot_ = 0;
  LookupMap<HostId, Sequence> owed_;  // by subject
};

}  // namespace muster::core::events
