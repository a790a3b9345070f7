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

// The version vector writer: all changes to the MarkTable must go through it, so that Checks is
// notified and entries ("marks") expire together with their events. Inactive senders expire after
// kMemory, and so do tombstones unless keeps_removals(). If all members have protocol level 5, a
// member's value expires with that member, so that no removal has to be sent (SCALE.md).
class MarkKeeper {
 public:
  // How long a per-member value, such as a service list, is still synchronized after its member has
  // failed or left. The value of an unknown member is also kept for this long.
  static constexpr Duration kGrace = Duration::Seconds(600);
  static constexpr size_t kAtOnce = 1024;

  // Restores the version vector from `start.senders`.
  MarkKeeper(const GuestTools& tools, const Start& start, MarkTable* marks, History* history,
             Retained* retained, Checks* checks);

  void SetMark(const Mark& mark);
  void OnMember(const HostId& id);

  // Returns whether tombstones of user values are evicted by count only, not by age (VALUES.md).
  bool keeps_removals() const {
    return name_.empty() &&
           (!has_older_member_ || tools_.view.table().level() >= wire::Level::kSixth);
  }
  void EvictRemovals();
  TimePoint begins() const { return begins_; }
  // Returns whether an event is skipped because it was sent before this member first started.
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
  const std::string_view name_;  // the event name of per-member values, or empty
  const TimePoint begins_;       // a new member skips events from before this time
  MarkTable& marks_;
  History& history_;
  Retained& retained_;
  Checks& checks_;
  bool is_on_ = tools_.view.table().level() >= wire::Level::kFifth;
  // Whether a member below protocol level 6, which expires tombstones by age, may be present.
  bool has_older_member_ = false;
  DeadlineHeap<HostId> due_;  // when to call Review() for each value
  // The keys in `retained_` that still need a Review() because the cluster reached or fell below
  // protocol level 5.
  std::vector<HostId> unreviewed_;
  TimePoint review_at_ = TimePoint::Never();
  // When to expire inactive senders and tombstones, or Never() if the version vector is empty.
  TimePoint forget_at_ = TimePoint::Never();
};

}  // namespace muster::core::events
