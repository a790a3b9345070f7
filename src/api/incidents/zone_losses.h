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

// An incremental computation. Each call does little work, so that it does not block the event loop.
// Call the function repeatedly until it returns a value.
template <typename Value>
using InSteps = std::function<std::optional<Value>()>;

// Past zone outages, in which all live members of a zone failed at about the same time. The agent
// does not store outages, so FindZoneLosses() reconstructs them from the event history.
struct ZoneLosses {
  std::vector<LostZone> losses;
  std::map<std::string, size_t> by_event;  // maps `member.failed` event ids to indexes in `losses`
};

// Returns whether a member with a zone failed in `events`. If none did, the caller can skip
// FindZoneLosses.
bool HasFailureInZone(const std::vector<EventAnswer>& events);

// Finds past zone outages by replaying membership events. `events` must be in chronological order,
// must not be filtered by member, and must extend to the present. `members` is the current member
// list, and `status` is the agent's current status.
ZoneLosses FindZoneLosses(const std::vector<EventAnswer>& events,
                          const std::vector<MemberAnswer>& members, const StatusAnswer& status);
// The incremental form of FindZoneLosses. `next_member` must return one member per call, and then
// nullopt. The other arguments must outlive the result.
InSteps<ZoneLosses> FindZoneLossesInSteps(const std::vector<EventAnswer>& events,
                                          std::function<std::optional<MemberAnswer>()> next_member,
                                          const StatusAnswer& status);

}  // namespace muster::api
