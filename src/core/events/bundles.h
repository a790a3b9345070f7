#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/messages.h"

// A *bundle* is a run of small events of one sender that travel as one, and share datagrams and
// answers (BURSTS.md). On its way it looks like its last event, with the predecessor of its first.
// It has no name, its `version` is 1, and `unread` holds them.

namespace muster::core::events {

inline constexpr size_t kBundleEventsMax = 256;

inline bool IsBundle(const UserEvent& event) { return !event.is_readable() && event.version != 0; }

// The most that the event takes in a bundle.
inline size_t BytesInBundle(const UserEvent& event) { return event.bytes() + 24; }

// `events` follow each other within one epoch, and fit into kBundleBytesMax.
UserEventRef Bundle(std::span<const UserEventRef> events);
// Empty: the content is not valid.
std::vector<UserEventRef> Unbundle(const UserEvent& bundle);

}  // namespace muster::core::events
