#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/common/turn.h"
#include "src/core/events/messages.h"
#include "src/core/members/view.h"

namespace muster::core::events {

// Stands for the zone of a member. It is never 0.
uint64_t ZoneKey(const MemberView& member);
// The shortest round trip of probes to a member of this zone (0: of any zone), or zero if unknown.
Duration ShortestRtt(const View& view, uint64_t zone = 0);

// The members that are up, sorted by id, so that a range of ids means the same members everywhere.
// A few changes are made in place, and many sort it again. Eight bytes a member; twice with zones.
class Roster {
 public:
  static constexpr size_t kZonesMax = 16;

  Roster(Turn* turn, const View& view) : turn_(*turn), view_(view) {}
  Roster(const Roster&) = delete;
  Roster& operator=(const Roster&) = delete;

  void OnMember(const HostId& id);

  // At most `parts` ranges of about equal size; `parts` is 2 or more. Together they have all
  // members of `range` except this one, and none of them spans it: otherwise a later member would
  // send the event back here. With zones, each far zone is one further range.
  std::vector<Range> Split(const Range& range, size_t parts);
  // A random member of the range; not this one, and not `avoid` unless there is no other. Null if
  // there is none at all.
  const MemberView* Draw(const Range& range, const HostId& avoid);
  // Whether the range has more than one member, without this one.
  bool IsWide(const Range& range);
  // The member that stands `steps` places after this one, in a circle without this one. Null: we
  // are alone.
  const MemberView* After(size_t steps);
  // The same among the members of the own zone, if there are two others.
  const MemberView* MateAfter(size_t steps);
  // Whether the tree goes by zones (BURSTS.md).
  bool has_zones();
  uint64_t own_zone() const { return ZoneKey(view_.table().self()); }
  // All members without this one, in their order.
  std::vector<HostId> Others();

 private:
  using Order = std::vector<uint64_t>;  // first halves of ids
  struct Zone {
    uint64_t key = 0;
    Order members = {};
  };
  // Positions in order_: the first, and one past the last.
  struct Span {
    size_t begin = 0;
    size_t end = 0;
    size_t size() const { return end - begin; }
  };
  const MemberView& At(size_t position) const { return *view_.Find({(*order_)[position], 0}); }
  // The first position at or behind an id.
  size_t Find(uint64_t id) const;
  Span Find(const Range& range) const;
  bool IsSelf(size_t position) const;
  // Cuts the members at `span` into `parts` ranges that fill `range`.
  void Cut(const Span& span, const Range& range, size_t parts, std::vector<Range>* ranges) const;
  std::vector<Range> SplitWithin(const Range& range, size_t parts);
  const MemberView* AfterWithin(size_t steps);
  void Refresh();
  void Sort();
  // False: the zones are other ones now.
  bool Update(const HostId& id);
  // Points order_ to the members of this zone; 0: of all.
  void Select(uint64_t zone);

  Turn& turn_;
  const View& view_;
  Order all_;
  const Order nobody_ = {};
  std::vector<Zone> zones_;  // empty: the tree does not go by zones
  const Order* order_ = &all_;
  uint64_t revision_ = 0;                // MemberTable::revision() at the last Refresh(); 0: never
  wire::Level level_ = wire::kOwnLevel;  // of the cluster, at that time
  std::vector<HostId> changed_;          // since then; empty: they are not known
  size_t updates_left_ = 0;              // until it is sorted again
  uint64_t sole_zone_ = 0;               // of all members; 0: there are several
};

}  // namespace muster::core::events
