#include "src/api/offer/zones.h"

#include <cstddef>
#include <cstdint>

#include "src/api/offer/near.h"
#include "src/api/offer/shapes.h"
#include "src/wire/codec.h"

namespace muster::api {

ZoneCensus CountZones(const Backend& backend, const StatusView& status, const MemberVisit& visit) {
  ZoneCensus census(ZoneOfMember(backend, backend.self()), status.tolerance);
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    if (member.state == wire::State::kPruned) continue;
    if (visit) visit(member);
    census.Add(ZoneOf(member.attributes().tags), wire::StateName(member.state),
               wire::ReasonText(member.reason),
               member.is_up() ? 0 : backend.ToUnixMicros(member.since()));
  }
  return census;
}

bool MayHaveLostZones(const Backend& backend, const StatusView& status) {
  return status.count(wire::State::kFailed) > 0 && !status.own.is_isolated &&
         !backend.is_address_gone();
}

std::vector<LostZone> FindLostZones(const Backend& backend, const StatusView& status) {
  if (!MayHaveLostZones(backend, status)) return {};
  return CountZones(backend, status).Lost();
}

LostZoneAnswer LostZoneShape(const LostZone& lost) {
  return {lost.zone, static_cast<int64_t>(lost.members), FormatTime(lost.last_us), lost.Finding()};
}

}  // namespace muster::api
