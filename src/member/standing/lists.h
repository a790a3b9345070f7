#pragma once

#include "src/core/node.h"
#include "src/member/standing/facts.h"
#include "src/member/standing/state.h"

// The warnings on the lists that users read. An empty Doubt means that there is no warning.

namespace muster::standing {

// Why this list may be wrong.
core::Doubt ListDoubt(const Facts& facts, List list);
// The part of it that concerns every answer: the member is not in touch with its cluster.
core::Doubt GeneralDoubt(const Facts& facts);

// ---- Causes of a doubt that are also findings ----
// The text for ObstacleOf().
core::Doubt Exclusion(const Facts& facts);
// Set if the datastore record of another host has the address that `self` advertises.
core::Doubt SharedAddress(const char* self, const Address& advertised, const Sightings& rows);
// The text for IsUnconfirmed().
core::Doubt LackOfEvidence(const Facts& facts, List list);
// The text for IsSyncAbandoned().
core::Doubt AbandonedSync(const Facts& facts);

}  // namespace muster::standing
