#include "src/core/detours/detours.h"

#include "src/base/check.h"

namespace muster::core {

Detours::Detours(Turn* turn, const View& view, Streams* streams)
    : Part(turn), view_(view), streams_(*streams) {
  turn_.out.set_detour(this);
}

bool Detours::IsNeeded(const Address& to) const {
  if ((turn_.identity.attributes.notes & wire::kNoUdp) != 0) return true;
  return !at_.empty() && at_.contains(to);
}

StreamId Detours::To(const Address& to) {
  if (!IsNeeded(to)) return 0;
  Way& way = ways_[to];
  // A stream ends by its budget. One that is about to end could lose what is sent now.
  const bool is_fresh = turn_.now - way.opened < turn_.options.stream_budget / 2;
  if (way.stream != 0 && is_fresh && streams_.Find(way.stream) != nullptr) return way.stream;
  streams_.Close(way.stream);
  way.stream = streams_.Open(to, StreamRole::kDetour, turn_.options.stream_budget);
  way.opened = turn_.now;
  return way.stream;
}

void Detours::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  const bool has_no_udp =
      change.index != 0 && member.is_up() && (member.attributes().notes & wire::kNoUdp) != 0;
  if (const Address* known = without_udp_.Find(member.id())) {
    if (has_no_udp && *known == member.attributes().address) return;
    ways_.Erase(*known);
    at_.Erase(*known);
    without_udp_.Erase(member.id());
  }
  if (!has_no_udp) return;
  without_udp_[member.id()] = member.attributes().address;
  at_[member.attributes().address] = member.id();
}

void Detours::Check() const {
  MUSTER_CHECK(at_.size() <= without_udp_.size() && view_.HasAll(without_udp_));
  MUSTER_CHECK(at_.All([this](const Address&, const HostId& id) { return view_.Has(id); }));
}

}  // namespace muster::core
