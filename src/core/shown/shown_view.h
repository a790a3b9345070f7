#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/effects.h"
#include "src/core/common/stats.h"
#include "src/core/members/member_table.h"
#include "src/core/shown/batcher.h"
#include "src/core/shown/cut_off.h"
#include "src/core/shown/name_watch.h"
#include "src/wire/message.h"

namespace muster::core {

// What users see of the member table, and when. It turns changes of the table into events, at once
// or in batches. It knows only the table; the node tells it the rest.
class ShownView {
 public:
  // `table` must outlive the view. If not `may_hold`, each change is shown at once.
  ShownView(const MemberTable& table, Duration period, Duration tolerance, bool may_hold)
      : table_(table),
        batcher_(period),
        cut_off_(tolerance),
        losses_(tolerance),
        may_hold_(may_hold) {}
  ShownView(const ShownView&) = delete;
  ShownView& operator=(const ShownView&) = delete;

  // ---- Called by the node ----
  // A call into the node begins. All changes shown in one call have the same batch number.
  void Begin(TimePoint now, Effects* effects);
  void Changed(const Change& change, const wire::Update& claim);
  // The member was removed, and is back in the table as failed without an event. If it turns out to
  // be running, it has joined again.
  void NoteRelisted(const HostId& id) { relisted_.insert(id); }
  // A tombstone has been removed from the table.
  void Reaped(const MemberView& tombstone);
  void Forget(const HostId& id);
  // Something happened that held changes may wait for.
  void NoteNews() { has_news_ = true; }
  // The first join has succeeded. More members will arrive soon.
  void NoteArrival() { is_arriving_ = true; }
  // Whether the node is cut off: it has heard nobody since `silent_since`.
  void SetCutOff(bool is_cut_off, TimePoint silent_since);
  // This member was heard.
  void NoteHeard(const HostId& id);
  // Reports live members that share a name, and shows what a cut-off node can no longer know.
  void Run();

  // ---- At the end of each call ----
  // What the other parts know.
  using Outlook = Batcher::Outlook;
  // Whether ShowDue could show anything now.
  bool IsLookDue();
  void ShowDue(const Outlook& outlook);

  // ---- What users see ----
  // The member at this index of the table, as users see it. Null: they do not see it.
  const MemberView* at(size_t index) const;
  size_t count(wire::State state) const;
  // Rises with every change that users see.
  uint64_t version() const {
    return table_.version() - batcher_.versions_behind() + cut_off_versions_;
  }
  // More than half of the members failed at once, and most of them are still failed.
  bool has_lost_most() const { return losses_.lost() > 1 && losses_.lost() > up_count(); }
  // The same in words.
  Doubt DescribeLoss() const;
  // Changes that are held back.
  size_t held() const { return batcher_.size(); }
  // The node has joined, but the members that it found are not shown yet.
  bool is_arriving() const { return is_arriving_; }

  // ---- What is held back ----
  bool holds_failures() const { return batcher_.count(Batcher::Kind::kFailure) > 0; }
  bool holds_arrivals() const { return batcher_.count(Batcher::Kind::kArrival) > 0; }
  // When the first of the held arrivals came.
  TimePoint arrivals_since() const { return batcher_.since(Batcher::Kind::kArrival); }
  // A held failure waits this long for the next verdict.
  Duration verdict_within() const { return batcher_.verdict_within(); }
  TimePoint next() const { return std::min({batcher_.next(), names_.next(), cut_off_.next()}); }

  void Check() const;

 private:
  void ChangedFurther(Batcher::Held* held, const Batcher::Held& now, bool has_moved);
  Event& Tell(EventType type, const MemberView& member, wire::State from, wire::State to);
  void Show(const Batcher::Held& change);
  void Show(const Batcher::Held& change, const MemberView& member);
  void ShowUnlisted();
  void TellOfVerdict(const Batcher::Held& change);
  size_t up_count() const { return count(wire::State::kAlive) + count(wire::State::kSuspect); }
  void Stamp(Event* event);
  const MemberView* Unveiled(size_t index) const;
  // Tells users of each member that they see in another state than `before`.
  // Members without a verdict that users have seen as suspect or failed since before that time.
  LookupSet<HostId> MissedBefore(TimePoint time) const;
  void TellOfCutOff(const CutOff& before);
  void TellOfCutOff(const MemberView& member, wire::State before);

  const MemberTable& table_;
  Batcher batcher_;
  NameWatch names_;
  CutOff cut_off_;
  MassLoss losses_;
  std::set<HostId> relisted_;
  uint64_t cut_off_versions_ = 0;  // changes that users saw and the table did not
  mutable MemberView veiled_;      // what at() returned last, if it is not in the table
  const bool may_hold_;
  TimePoint now_;               // of the call in progress
  Effects* effects_ = nullptr;  // of the call in progress
  uint64_t batch_ = 0;          // number of the last batch
  bool is_showing_ = false;     // this call has shown a change
  bool has_news_ = false;
  bool is_arriving_ = false;
};

// What to tell the users of a node that hears none of the members with these names.
Doubt DescribeIsolation(const std::vector<std::string_view>& missed, uint16_t port);

}  // namespace muster::core
