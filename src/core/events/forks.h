#pragma once

#include <cstdint>
#include <optional>

#include "src/base/ids.h"
#include "src/base/user_event.h"

// After a restore from a backup, a sender continues from an older event. Its event sequence
// *forks*, and the events sent since the backup form an abandoned *branch*. Members track a branch
// in their version vector under a synthetic sender id (RESTORES.md). These functions convert
// between forks and such ids, and must give the same results in all versions.

namespace muster::core::events {

struct Fork {
  uint64_t sender_half = 0;  // HostId::hi of the sender
  uint64_t epoch = 0;        // the epoch of the sender's first event after the restore

  friend bool operator==(const Fork&, const Fork&) = default;
};

HostId SubjectOf(const Fork& fork);
// Reverses SubjectOf(). The caller must rule out real host ids, because one in 16 million of them
// also decodes as a fork.
std::optional<Fork> ForkOf(const HostId& subject);

}  // namespace muster::core::events
