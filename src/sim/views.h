#pragma once

#include <cstddef>

#include "src/base/ids.h"
#include "src/core/members/member_table.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/member_process.h"

namespace muster::sim {

// Tells how members see each other, and whether they agree.
class Views {
 public:
  explicit Views(const HostTable& hosts) : hosts_(hosts) {}

  // The entry for `id` in the table of `observer`; null if it is unknown or `observer` does not
  // run.
  const core::MemberView* Of(int observer, const HostId& id) const;
  // The same for any protocol; kUnknown if `observer` does not run.
  Standing StandingOf(int observer, int subject) const;
  size_t UpCount(int observer) const;  // 0 if the host does not run
  // Whether all running hosts of a cluster name have the same table, and all of them are up in it.
  bool Agreed() const;
  // The host that last ran this id; -1: none.
  int HostOf(const HostId& id) const { return hosts_.HostOf(id); }

 private:
  const HostTable& hosts_;
};

}  // namespace muster::sim
