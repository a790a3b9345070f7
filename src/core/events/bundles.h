#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/messages.h"

// A bundle is a batch of consecutive small events from one sender, which share datagrams and
// acknowledgements (BURSTS.md). It is encoded as a UserEvent with the sequence of its last event
// and the predecessor of its first. It has no name, its `version` is 1, and `unread` holds the
// events.

namespace muster::core::events {

inline constexpr size_t kBundleEventsMax = 256;

inline bool IsBundle(const UserEvent& event) { return !event.is_readable() && event.version != 0; }

// Returns an upper bound for the encoded size of the event in a bundle.
inline size_t BytesInBundle(const UserEvent& event) { return event.bytes() + 24; }

// Packs `events` into a single event. They must be non-empty, have consecutive sequence numbers
// within one epoch, and fit into kBundleBytesMax.
UserEventRef Bundle(std::span<const UserEventRef> events);
// Returns the events of a bundle, or an empty vector if it is malformed.
std::vector<UserEventRef> Unbundle(const UserEvent& bundle);

}  // namespace muster::core::events
