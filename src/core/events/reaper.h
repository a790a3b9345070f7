#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "src/base/deadline_heap.h"
#include "src/core/events/mark_table.h"
#include "src/core/events/retained.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Ends the value of a member with that member, so that no removal has to travel (SCALE.md). It does
// so only while all members have level 5.
class Reaper {
 public:
  // So long the value of a dead member is still compared, and that of an unknown one is kept.
  static constexpr Duration kGrace = Duration::Seconds(600);
  static constexpr size_t kAtOnce = 1024;

  struct Stores {
    MarkTable& marks;
    Retained& retained;
  };

  // `name`: of the values whose key is the id of a member. Empty: there are none.
  Reaper(const GuestTools& tools, std::string_view name, const Stores& stores)
      : tools_(tools), name_(name), stores_(stores) {}

  void OnValue(const HostId& subject);
  void OnMember(const HostId& id);

  TimePoint next() const { return std::min(due_.next(), review_at_); }
  void Run();

 private:
  // Makes the mark dormant, or wakes it. True: the value is of no more use.
  bool Review(const HostId& subject);
  void Drop(const HostId& subject);

  GuestTools tools_;
  const std::string_view name_;
  Stores stores_;
  bool is_on_ = tools_.view.table().level() >= wire::Level::kFifth;
  DeadlineHeap<HostId> due_;        // by subject
  std::vector<HostId> unreviewed_;  // since the level has changed
  TimePoint review_at_ = TimePoint::Never();
};

}  // namespace muster::core::events
