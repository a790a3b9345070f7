#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/core/events/checks.h"
#include "src/core/events/history.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/port.h"
#include "src/core/events/retained.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Updates and expires the entries of the version vector (MarkTable). An entry, or Mark, holds the
// last event of one sender or the version of one retained key. All changes must go through this
// class, so that anti-entropy (Checks) is notified, and entries expire together with their events.
//
// Inactive senders expire after a week (kMemory). So do the tombstones of deleted keys, unless
// keeps_removals() is true. If all members run 0.11.0 or later, a per-member value, such as a
// service list, expires after its member has failed or left, without a deletion message (SCALE.md).
// The owner must call OnMember() when a member changes, and Run() at the time that next() returns.
class MarkKeeper {
 public:
  // How long a per-member value, such as a service list, is still synchronized after its member has
  // failed or left. A value whose member is not in the member list is dropped after this long.
  static constexpr Duration kGrace = Duration::Seconds(600);
  static constexpr size_t kAtOnce = 1024;

  // Restores the version vector from `start.senders`.
  MarkKeeper(const GuestTools& tools, const Start& start, MarkTable* marks, History* history,
             Retained* retained, Checks* checks);

  void SetMark(const Mark& mark);
  void OnMember(const HostId& id);

  // Returns whether the tombstones of deleted keys are kept until there are too many, instead of
  // expiring after a week (VALUES.md). It is false for service lists, and while a member runs a
  // version before 0.13.0.
  bool keeps_removals() const {
    return name_.empty() &&
           (!has_older_member_ || tools_.view.table().level() >= wire::Level::kSixth);
  }
  void EvictRemovals();
  TimePoint begins() const { return begins_; }
  // Returns whether an event that `sender` sent at `sent_at` should be skipped, because a new
  // member does not receive events from before its first start.
  bool PredatesThisMember(const HostId& sender, TimePoint sent_at) const;

  TimePoint next() const { return std::min({due_.next(), review_at_, forget_at_}); }
  void Run();

 private:
  static constexpr Duration kForgetEvery = Duration::Seconds(3600);

  void OnValue(const HostId& subject);
  // Includes a per-member value in the checksums that peers compare, or excludes it, depending on
  // the state of its member. Returns true if the value can be dropped.
  bool Review(const HostId& subject);
  void Drop(const HostId& subject);
  void Forget();

  GuestTools tools_;
  // The event name of the values that expire with their member, such as service lists. It is empty
  // if this instance handles user events.
  const std::string_view name_;
  const TimePoint begins_;  // a new member skips events from before this time
  MarkTable& marks_;
  History& history_;
  Retained& retained_;
  Checks& checks_;
  bool is_on_ = tools_.view.table().level() >= wire::Level::kFifth;
  // Whether the cluster may have a member that runs a version before 0.13.0. Those versions expire
  // the tombstones of deleted keys by age, so this member must do so too.
  bool has_older_member_ = false;
  DeadlineHeap<HostId> due_;  // when to check each per-member value for expiry, with Review()
  // The keys in `retained_` that Review() must examine again, because the expiry of per-member
  // values was switched on or off. Expiry is on only while all members run 0.11.0 or later.
  std::vector<HostId> unreviewed_;
  TimePoint review_at_ = TimePoint::Never();
  // When to next expire inactive senders and the tombstones of deleted keys, or Never() if the
  // version vector is empty.
  TimePoint forget_at_ = TimePoint::Never();
};

}  // namespace muster::core::events
