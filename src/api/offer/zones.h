#pragma once

#include <functional>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/schema/schema.h"
#include "src/api/zones/census.h"

namespace muster::api {

using MemberVisit = std::function<void(const core::MemberView&)>;

// Counts the members of each zone by scanning the member list. Calls `visit` for each counted
// member, which saves the caller a second scan.
ZoneCensus CountZones(const Backend& backend, const StatusView& status,
                      const MemberVisit& visit = nullptr);

// A cheap test of whether it is worth searching for zone outages. Returns false if no member has
// failed, or if this agent cannot observe other zones because its own network is down.
bool MayHaveLostZones(const Backend& backend, const StatusView& status);

// Returns the current zone outages, sorted by zone. The result is empty while this agent is
// isolated, because it then has no information about other zones.
std::vector<LostZone> FindLostZones(const Backend& backend, const StatusView& status);

LostZoneAnswer LostZoneShape(const LostZone& lost);

}  // namespace muster::api
