#include "src/core/detours/sources.h"

#include <utility>

#include "src/base/check.h"
#include "src/core/common/lists.h"

namespace muster::core {

Source Sources::Identify(const HostId& sender, const Address& from) {
  caller_ = {from, from};
  if (view_.IsAt(sender, from)) return {.sender = sender, .from = from, .known = true};
  const Alias* alias = aliases_.Find(sender);
  if (alias == nullptr || alias->source != from) return {sender, from};
  caller_ = *alias;
  return {.sender = sender, .from = alias->advertised, .known = true};
}

std::string Sources::OnUnknown(const Address& from, const wire::Packet& packet,
                               std::string_view bytes) {
  const MemberView* member = view_.FindOther(packet.sender);
  if (member == nullptr || member->is_nameless() || turn_.is_leaving()) return "";
  std::erase_if(challenges_, [this](const Challenge& each) { return each.until <= turn_.now; });
  Challenge* open = FindBy(challenges_, &Challenge::member, member->id());
  if (open == nullptr) {
    if (challenges_.size() == kChallengesMax) return "";
    open = &Ask(*member);
  } else if (packet.type == wire::PacketType::kGossip && packet.answers == open->secret) {
    Forget(member->id());
    aliases_[member->id()] = {member->attributes().address, from};
    streams_.Close(open->stream);
    std::string waiting = open->waiting_from == from ? std::move(open->waiting) : "";
    TakeBy(challenges_, &Challenge::member, member->id());
    return waiting;
  }
  // Probes and gossip are accepted from any source, so they need not be buffered.
  const bool needs_proof = !wire::IsProbe(packet.type) && packet.type != wire::PacketType::kGossip;
  if (needs_proof && open->waiting.empty()) {
    open->waiting_from = from;
    open->waiting = bytes;
  }
  return "";
}

// The challenge is a pull for the member's own record, because every version responds to that with
// a datagram that echoes the sequence number.
Sources::Challenge& Sources::Ask(const MemberView& member) {
  const StreamId stream =
      streams_.Open(member.attributes().address, StreamRole::kDetour, kChallengeFor);
  wire::Packet& pull = turn_.out.Draft(wire::PacketType::kPull);
  pull.wanted = {member.id()};
  pull.sequence = static_cast<uint32_t>(1 + turn_.rng.Below(UINT32_MAX));
  turn_.out.SendOver(stream);
  challenges_.push_back({member.id(), pull.sequence, stream, turn_.now + kChallengeFor});
  return challenges_.back();
}

// The requested record is returned over TCP, which does not verify our UDP source address.
void Sources::OnPull(const wire::Packet& pull) {
  const MemberView* asker = view_.FindOther(pull.sender);
  if (asker == nullptr || asker->is_nameless()) return;
  if (pull.wanted.size() != 1 || pull.wanted[0] != turn_.identity.id) return;
  turn_.out.Draft(wire::PacketType::kGossip).answers = pull.sequence;
  turn_.out.SendDatagram(asker->attributes().address);
}

// The boot time must match, because a copy of the member's data directory has the same key. A join
// is skipped, because the response tells the joiner its observed address.
void Sources::OnFrame(StreamId stream, const wire::StreamMessage& frame) {
  if (frame.type == wire::StreamType::kJoin || streams_.Find(stream)->proven != frame.sender)
    return;
  const MemberView* member = view_.FindOther(frame.sender);
  if (member == nullptr || member->is_nameless() || member->attributes().boot != frame.boot) return;
  streams_.SetPeer(stream, member->attributes().address);
}

const Address& Sources::WayTo(const Address& advertised) const {
  if (advertised == caller_.advertised) return caller_.source;
  const Address* source = ways_.empty() ? nullptr : ways_.Find(advertised);
  return source == nullptr ? advertised : *source;
}

void Sources::TryOtherWay(const HostId& member) {
  const Alias* alias = aliases_.Find(member);
  if (alias != nullptr && !ways_.Insert(alias->advertised, alias->source))
    ways_.Erase(alias->advertised);
}

// A verified source address is valid until the member restarts, changes address, fails or leaves.
void Sources::OnChange(const Change& change) {
  if (aliases_.empty()) return;
  const MemberView& member = view_.table()[change.index];
  const Address& address = member.attributes().address;
  if (change.kind == Change::Kind::kAdded) ways_.Erase(address);
  const Alias* alias = aliases_.Find(member.id());
  if (alias == nullptr) return;
  if (member.is_tombstone() || change.is_new_run || address != alias->advertised)
    Forget(member.id());
}

void Sources::Forget(const HostId& id) {
  if (const Alias* alias = aliases_.Find(id)) ways_.Erase(alias->advertised);
  aliases_.Erase(id);
}

void Sources::Check() const {
  MUSTER_CHECK(challenges_.size() <= kChallengesMax && ways_.size() <= aliases_.size());
  MUSTER_CHECK(aliases_.All(
      [this](const HostId& id, const Alias& alias) { return view_.IsAt(id, alias.advertised); }));
}

}  // namespace muster::core
