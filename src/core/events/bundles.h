#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/messages.h"

// A bundle is a batch of consecutive small events from one sender, which share datagrams and
// acknowledgements (BURSTS.md). A bundle is itself represented as a UserEvent, so that it can be
// routed like one. That UserEvent has the `sequence` of the last bundled event, the `previous` of
// the first, no name, a `version` of 1, and the encoded events in its `unread` field.

namespace muster::core::events {

inline constexpr size_t kBundleEventsMax = 256;

inline bool IsBundle(const UserEvent& event) { return !event.is_readable() && event.version != 0; }

// Returns an upper bound for the encoded size of the event in a bundle.
inline size_t BytesInBundle(const UserEvent& event) { return event.bytes() + 24; }

// Packs `events` into one UserEvent for transmission. There must be at least one event. All must
// have the same sender and Sequence::epoch, be numbered consecutively, and together fit into
// kBundleBytesMax.
UserEventRef Bundle(std::span<const UserEventRef> events);
// Returns the events of a bundle, or an empty vector if it is malformed.
std::vector<UserEventRef> Unbundle(const UserEvent& bundle);

}  // namespace muster::core::events
