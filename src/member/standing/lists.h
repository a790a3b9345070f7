#pragma once

#include <cstdint>
#include <string>

#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/standing/facts.h"

// What can be said of the lists that users read. An empty Doubt means that nothing speaks against
// them.

namespace muster::standing {

enum class List : uint8_t { kMembers, kServices, kValues };

// So long a request waits for a list that is on its way.
inline constexpr Duration kHoldMax = Duration::Seconds(2);

// Since its start and its last join, it has fetched all that can be known.
bool IsWhole(const Facts& facts, List list);
// It is not whole, but may be in a moment.
bool IsOnItsWay(const Facts& facts, List list);
// Each list is whole by the word of a peer, or because no other member runs.
bool HasAllLists(const Facts& facts);
// No peer has responded for as long as a request is held, and none is known to exclude this member.
// A member without `join` is then ready, although its lists are in doubt.
bool HasWaitedAlone(const Facts& facts);
// Why this list may be wrong.
core::Doubt ListDoubt(const Facts& facts, List list);
// The part of it that concerns every answer: the member is not in touch with its cluster.
core::Doubt GeneralDoubt(const Facts& facts);

// ---- Causes of a doubt that are also findings ----
// There are hosts of its cluster that it cannot join, or it cannot tell whether there are.
core::Doubt Exclusion(const Facts& facts);
// Nothing has shown for too long that this list is right.
core::Doubt LackOfEvidence(const Facts& facts, List list);

}  // namespace muster::standing
