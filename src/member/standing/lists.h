#pragma once

#include "src/core/node.h"
#include "src/member/standing/facts.h"
#include "src/member/standing/state.h"

// These functions return warnings that the list of members, services or retained values may be
// stale. An empty core::Doubt means that there is no warning.

namespace muster::standing {

// Returns the reason why this list may be stale or incomplete.
core::Doubt ListDoubt(const Facts& facts, List list);
// Returns a warning if the members, services and retained values may all be stale, for example
// because this member is isolated or cannot join. ListDoubt() includes this warning.
core::Doubt GeneralDoubt(const Facts& facts);

// ---- Warnings that are also reported as failed self-checks ----
// Returns a warning if this member cannot join hosts that may belong to its cluster, for example
// because their encryption keys differ. See ObstacleOf().
core::Doubt Exclusion(const Facts& facts);
// Returns a warning if another host's datastore record contains `advertised`, this member's own
// address. `self` is how the warning refers to this member, such as "this agent".
core::Doubt SharedAddress(const char* self, const Address& advertised, const Sightings& rows);
// Returns a warning if no peer has recently confirmed that `list` is synchronized.
core::Doubt LackOfEvidence(const Facts& facts, List list);
// Returns a warning if the peers stopped before this member had fetched their retained values.
core::Doubt AbandonedSync(const Facts& facts);

}  // namespace muster::standing
