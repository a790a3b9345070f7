#pragma once

#include <cstdint>
#include <optional>

#include "src/base/ids.h"
#include "src/base/user_event.h"

// A sender that is restored from a backup continues from the last event in that backup. Its event
// sequence therefore forks, and the events that it sent between the backup and the restore form an
// abandoned branch. Members track each branch in their version vector under a synthetic sender id
// (RESTORES.md). SubjectOf() and ForkOf() convert between a fork and its synthetic id. Members
// exchange these ids, so the conversion must never change.

namespace muster::core::events {

struct Fork {
  uint64_t sender_half = 0;  // the upper 64 bits of the sender's id (HostId::hi)
  uint64_t epoch = 0;        // Sequence::epoch of the sender's first event after the restore

  friend bool operator==(const Fork&, const Fork&) = default;
};

HostId SubjectOf(const Fork& fork);
// Decodes a synthetic sender id made by SubjectOf(), or returns nullopt if `subject` is not one.
// The caller must first check that `subject` is not a member's id, because one in 16 million real
// ids also decodes successfully.
std::optional<Fork> ForkOf(const HostId& subject);

}  // namespace muster::core::events
