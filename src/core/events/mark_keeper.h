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

// The only writer of the MarkTable. It tells Checks of each new mark, and ends marks together with
// their events. Silent senders end after kMemory. So do removals, unless keeps_removals(). While
// all members have level 5, the value of a member ends with that member, so that no removal has to
// travel (SCALE.md).
class MarkKeeper {
 public:
  // So long the value of a dead member is still compared, and that of an unknown one is kept.
  static constexpr Duration kGrace = Duration::Seconds(600);
  static constexpr size_t kAtOnce = 1024;

  // Restores the marks of the senders in `start`.
  MarkKeeper(const GuestTools& tools, const Start& start, MarkTable* marks, History* history,
             Retained* retained, Checks* checks);

  void SetMark(const Mark& mark);
  void OnMember(const HostId& id);

  // Whether old removals of users' values are limited only by their number (VALUES.md).
  bool keeps_removals() const {
    return name_.empty() &&
           (!has_older_member_ || tools_.view.table().level() >= wire::Level::kSixth);
  }
  void EvictRemovals();
  TimePoint begins() const { return begins_; }
  // Whether we skip what the sender sent at that time: it was before we were new.
  bool IsBeforeUs(const HostId& sender, TimePoint sent_at) const;

  TimePoint next() const { return std::min({due_.next(), review_at_, forget_at_}); }
  void Run();

 private:
  static constexpr Duration kForgetEvery = Duration::Seconds(3600);

  void OnValue(const HostId& subject);
  // Makes the mark dormant, or wakes it. True: the value is of no more use.
  bool Review(const HostId& subject);
  void Drop(const HostId& subject);
  void Forget();

  GuestTools tools_;
  const std::string_view name_;  // Start::member_values
  const TimePoint begins_;       // this member is new at that time, and wants no older events
  MarkTable& marks_;
  History& history_;
  Retained& retained_;
  Checks& checks_;
  bool is_on_ = tools_.view.table().level() >= wire::Level::kFifth;
  bool has_older_member_ = false;   // one was listed since the cluster last had level 6
  DeadlineHeap<HostId> due_;        // by subject
  std::vector<HostId> unreviewed_;  // since the level has changed
  TimePoint review_at_ = TimePoint::Never();
  TimePoint forget_at_ = TimePoint::Never();  // never while there are no marks
};

}  // namespace muster::core::events
