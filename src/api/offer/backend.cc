#include "src/api/offer/backend.h"

#include "src/core/members/rtt.h"
#include "src/wire/attributes.h"

namespace muster::api {

Member Backend::ToMember(const core::MemberView& view) const {
  Member member;
  member.record = view.record;
  member.id = view.id();
  member.name = view.attributes().name;
  member.agent = wire::VersionOf(view.attributes());
  member.address = view.attributes().address;
  member.tags = &view.attributes().tags;
  member.state = view.state;
  member.incarnation = view.incarnation;
  member.since_us = ToUnixMicros(view.since());
  member.rtt = core::SmoothedRtt(view);
  member.health = view.health;
  member.is_self = member.id == self();
  member.notes = view.attributes().notes;
  member.reason = view.reason;
  member.is_recalled = view.is_recalled() && wire::IsUnconfirmed(view.reason);
  if (view.state == wire::State::kAway) member.away_until_us = ToUnixMicros(back_at(view.id()));
  return member;
}

}  // namespace muster::api
