#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/api/zones/census.h"

namespace muster::api {

// A computation that must not block the event loop. Call it until it returns a value.
template <typename Value>
using InSteps = std::function<std::optional<Value>()>;

// The zones that were lost in the past.
struct ZoneLosses {
  std::vector<LostZone> losses;
  std::map<std::string, size_t> by_event;  // from the id of a `member.failed` to its loss
};

// Without such an event, no loss has a part in these events.
bool HasFailureInZone(const std::vector<EventAnswer>& events);

// Rebuilds the lists of members of the past. `events` must be those of all members, up to now.
// `members` and `status` are the present ones.
ZoneLosses FindZoneLosses(const std::vector<EventAnswer>& events,
                          const std::vector<MemberAnswer>& members, const StatusAnswer& status);
// The same in steps. `next_member` returns one member per call, and then nullopt. The other
// arguments must outlive the result.
InSteps<ZoneLosses> FindZoneLossesInSteps(const std::vector<EventAnswer>& events,
                                          std::function<std::optional<MemberAnswer>()> next_member,
                                          const StatusAnswer& status);

}  // namespace muster::api
