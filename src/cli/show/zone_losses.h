#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/api/zones/census.h"

namespace muster::cli {

// The zones that were lost in the past.
struct ZoneLosses {
  std::vector<api::LostZone> losses;
  std::map<std::string, size_t> by_event;  // from the id of a `member.failed` to its loss
};

// Without such an event, no loss has a part in these events.
bool HasFailureInZone(const std::vector<api::EventAnswer>& events);

// Rebuilds the lists of members of the past. `events` must be those of all members, up to now.
// `members` and `status` are the present ones.
ZoneLosses FindZoneLosses(const std::vector<api::EventAnswer>& events,
                          const std::vector<api::MemberAnswer>& members,
                          const api::StatusAnswer& status);

}  // namespace muster::cli
