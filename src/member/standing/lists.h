#pragma once

#include "src/core/node.h"
#include "src/member/standing/facts.h"
#include "src/member/standing/state.h"

// The warnings on the lists that users read. An empty Doubt means that there is no warning.

namespace muster::standing {

// Returns the reason why this list may be stale or incomplete.
core::Doubt ListDoubt(const Facts& facts, List list);
// Returns only the warning that applies to all lists: the member has no contact with its cluster.
core::Doubt GeneralDoubt(const Facts& facts);

// ---- Warnings that are also reported as failed self-checks ----
// Returns the warning that describes the result of ObstacleOf().
core::Doubt Exclusion(const Facts& facts);
// Returns a warning if another host's datastore record has the address that `self` advertises.
core::Doubt SharedAddress(const char* self, const Address& advertised, const Sightings& rows);
// Returns a warning if IsUnconfirmed() is true.
core::Doubt LackOfEvidence(const Facts& facts, List list);
// Returns a warning if IsSyncAbandoned() is true.
core::Doubt AbandonedSync(const Facts& facts);

}  // namespace muster::standing
