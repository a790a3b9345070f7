#include "src/core/detours/detours.h"

#include "src/base/check.h"
#include "src/core/common/lists.h"

namespace muster::core {
namespace {

constexpr size_t kTcpLinksMax = 64;
// Longer than the pause between two probes of an observer.
constexpr int64_t kTcpLinkPeriods = 20;

}  // namespace

Detours::Detours(Turn* turn, const View& view, Streams* streams, Sources* sources)
    : Part(turn), view_(view), streams_(*streams), sources_(*sources) {
  turn_.out.set_detour(this);
}

bool Detours::LacksUdp(const Address& to) const {
  if ((turn_.identity.attributes.notes & wire::kNoUdp) != 0) return true;
  return !at_.empty() && at_.contains(to);
}

bool Detours::IsNeeded(const Address& to) const {
  const TcpLink* link = FindBy(tcp_links_, &TcpLink::address, to);
  return LacksUdp(to) || (link != nullptr && link->is_confirmed && turn_.now < link->until);
}

void Detours::Insist(const Address& to) {
  if (FindBy(tcp_links_, &TcpLink::address, to) == nullptr) {
    if (tcp_links_.size() == kTcpLinksMax) return;
    tcp_links_.push_back({to, turn_.now + turn_.options.period * kTcpLinkPeriods});
  }
  doubted_ = to;
}

void Detours::OnPacket(const Source& source) {
  if (source.is_detoured) doubted_ = source.from;
  TcpLink* link = FindBy(tcp_links_, &TcpLink::address, source.from);
  if (link == nullptr || link->is_of_probe) return;
  link->is_confirmed = true;
  if (!source.is_detoured) tcp_links_.erase(tcp_links_.begin() + (link - tcp_links_.data()));
}

void Detours::OnAnswer(const Flight& flight, AnswerPath path) {
  const bool is_direct = path == AnswerPath::kDatagram || path == AnswerPath::kRepeated;
  std::erase_if(tcp_links_, [&](const TcpLink& link) {
    return link.until <= turn_.now || (is_direct && link.address == flight.address);
  });
  // Only in a sample the ping came first, and got no answer.
  if (is_direct || flight.done || !IsSample(flight.kind)) return;
  sources_.TryOtherWay(flight.target);
  if (path != AnswerPath::kStream) return;
  const TimePoint until = turn_.now + turn_.options.period * kTcpLinkPeriods;
  if (TcpLink* link = FindBy(tcp_links_, &TcpLink::address, flight.address)) {
    *link = {flight.address, until, true, link->is_of_probe || link->is_confirmed};
  } else if (tcp_links_.size() < kTcpLinksMax) {
    tcp_links_.push_back({flight.address, until, true});
  }
}

StreamId Detours::To(const Address& to) { return LacksUdp(to) ? StreamTo(to) : 0; }

StreamId Detours::CopyTo(const Address& to) {
  return to == doubted_ || IsNeeded(to) ? StreamTo(to) : 0;
}

bool Detours::IsCopyingTo(const Address& to) const {
  const Way* way = ways_.Find(to);
  return way != nullptr && !LacksUdp(to) &&
         turn_.now - way->opened < turn_.options.stream_budget * 2;
}

StreamId Detours::StreamTo(const Address& to) {
  if (!ways_.contains(to)) {
    ways_.EraseIf([this](const Address&, const Way& old) { return !streams_.Find(old.stream); });
  }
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
    const Address address = *known;
    ways_.Erase(address);
    at_.Erase(address);
    without_udp_.Erase(member.id());
    // The news of a successor at this address can have come first.
    for (const uint32_t index : view_.table().FindByAddress(address)) {
      const HostId& other = view_.table()[index].id();
      if (without_udp_.contains(other)) at_[address] = other;
    }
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
