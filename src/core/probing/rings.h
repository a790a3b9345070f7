#pragma once

#include <cstdint>
#include <vector>

#include "src/base/ids.h"
#include "src/core/common/lists.h"
#include "src/core/members/member_table.h"

namespace muster::core {

// The members that this node observes (README.md, "Paced rings"). Ring j sorts the members that are
// up by H(j, id), and this node observes its successor in each ring. With at most rings + 1 members
// up, everyone observes everyone. Only successors are stored: an arrival costs O(rings), the
// departure of a successor one walk over the table.
class Rings {
 public:
  Rings(const HostId& self, int rings);

  struct Target {
    HostId id;
    uint8_t ring;  // the first ring, from 1, in which it is our successor; 1 if all observe all
    friend bool operator==(const Target&, const Target&) = default;
  };
  // In order of their rings, without duplicates. At most one per ring.
  const std::vector<Target>& targets() const { return targets_; }
  bool observes(const HostId& id) const { return FindBy(targets_, &Target::id, id) != nullptr; }

  // A member came up or went down; the table already has the change. True if targets() changed.
  // Calls that are repeated or about this member do no harm.
  bool MemberUp(const HostId& id, const MemberTable& table);
  bool MemberDown(const HostId& id, const MemberTable& table);
  // Finds all successors again from the table.
  bool Rebuild(const MemberTable& table);
  // The observers of `subject`, in order of their rings, without duplicates. May include this
  // member. Walks the table.
  std::vector<HostId> ObserversOf(const HostId& subject, const MemberTable& table) const;
  // How many observers a member has if `up` members are up: min(rings, up - 1), at least 1. It can
  // be fewer, if one member is the successor in several rings.
  static size_t ObserversOf(size_t up, int rings);

 private:
  struct Successor {
    HostId id;          // zero: none
    uint64_t distance;  // H(j, id) - H(j, self), modulo 2^64
  };
  uint64_t Distance(size_t ring, const HostId& id) const;
  // Makes `id` the successor if it is nearer than the present one. If equally near, the lower id
  // wins.
  void Offer(size_t ring, const HostId& id);
  void Recompute(size_t ring, const MemberTable& table);
  bool RebuildTargets(const MemberTable& table);
  // All other members that are up, in order of the first ring.
  std::vector<Target> Everyone(const MemberTable& table) const;

  HostId self_;
  std::vector<uint64_t> self_position_;  // per ring
  std::vector<Successor>
      successors_;  // per ring; kept up to date while everyone observes everyone too
  std::vector<Target> targets_;
};

}  // namespace muster::core
