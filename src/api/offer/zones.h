#pragma once

#include <functional>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/schema/schema.h"
#include "src/api/zones/census.h"

namespace muster::api {

using MemberVisit = std::function<void(const core::MemberView&)>;

// Reads the whole list of members. `visit` gets each one that is counted, which saves a walk.
ZoneCensus CountZones(const Backend& backend, const StatusView& status,
                      const MemberVisit& visit = nullptr);

// False if no member has failed, or if this agent cannot tell because its own network is down.
bool MayHaveLostZones(const Backend& backend, const StatusView& status);

// By name. None while this agent is cut off itself: then it knows nothing about the other zones.
std::vector<LostZone> FindLostZones(const Backend& backend, const StatusView& status);

LostZoneAnswer LostZoneShape(const LostZone& lost);

}  // namespace muster::api
