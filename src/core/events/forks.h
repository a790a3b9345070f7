#pragma once

#include <cstdint>
#include <optional>

#include "src/base/ids.h"
#include "src/base/user_event.h"

// After a restore, a sender's next event can name a predecessor that is not its last one. Its
// events *fork*, and the old *branch* is bypassed. A member that is on that branch keeps a mark for
// it, as for a sender (RESTORES.md). These functions name such marks; all versions must agree.

namespace muster::core::events {

struct Fork {
  uint64_t sender_half = 0;  // HostId::hi
  uint64_t epoch = 0;        // of the event that has bypassed the branch

  friend bool operator==(const Fork&, const Fork&) = default;
};

HostId SubjectOf(const Fork& fork);
// One in 16 million ids of hosts also looks like a fork.
std::optional<Fork> ForkOf(const HostId& subject);

}  // namespace muster::core::events
