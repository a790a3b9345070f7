#include "src/core/freshness/freshness.h"

#include <algorithm>

#include "src/base/check.h"
#include "src/base/hash.h"

namespace muster::core {
namespace {

bool NamesItsRun(wire::PacketType type) {
  return type == wire::PacketType::kPing || type == wire::PacketType::kAck ||
         type == wire::PacketType::kPull;
}

}  // namespace

uint32_t RunOf(const HostId& id, uint64_t boot) {
  return std::max(static_cast<uint32_t>(HashCombine(id.Hash(), boot)), 1U);
}

Freshness::Freshness(Turn* turn, const View& view)
    : replays_(turn->options.replays),
      own_run_(RunOf(turn->identity.id, turn->identity.attributes.boot)),
      view_(view) {
  if (replays_ != Replays::kIgnore) turn->out.set_labels(this);
}

bool Freshness::OnDatagram(const Address& from, const wire::Packet& packet) {
  if (NamesItsRun(packet.type)) {
    asker_ = from;
    askers_run_ = packet.from_run;
  }
  if (replays_ != Replays::kRefuse) return true;
  const MemberView* sender = view_.Find(packet.sender);
  if (sender == nullptr) return packet.for_run == own_run_;
  // Probes with an old epoch are accepted, because a host that has lost its epoch learns it from
  // the responses.
  if (!wire::IsProbe(packet.type) && packet.epoch < sender->incarnation.epoch()) return false;
  if (packet.for_run != 0) return packet.for_run == own_run_;
  return sender->level() == wire::Level::kFirst && !sender->has_left();
}

void Freshness::OnChange(const Change& change) {
  const MemberView& member = view_.table()[change.index];
  if (replays_ == Replays::kIgnore || member.state != wire::State::kAlive) return;
  if (holders_.size() > 2 * view_.table().size()) holders_ = LookupMap<Address, HostId>();
  // A large table is indexed by address, so cache only the addresses that several members share.
  const Address& address = member.attributes().address;
  const bool is_large = view_.table().size() > MemberOrder<Address>::kUnsortedMax;
  if (!is_large || view_.table().AllAt(address).size() > 1) holders_[address] = member.id();
}

// Prefers a live member over a failed or left one with the same address.
const MemberView* Freshness::MemberAt(const Address& address) {
  const HostId* holder = holders_.Find(address);
  const MemberView* found =
      holder != nullptr && view_.IsAt(*holder, address) ? view_.Find(*holder) : nullptr;
  if (found != nullptr && !found->is_tombstone()) return found;
  for (const uint32_t index : view_.table().AllAt(address)) {
    const MemberView& member = view_.table()[index];
    if (found == nullptr || !member.is_tombstone()) found = &member;
  }
  if (found != nullptr) holders_[address] = found->id();
  return found;
}

void Freshness::Label(const Address* to, wire::Packet* packet) {
  packet->for_run = packet->from_run = 0;
  const bool is_ping = packet->type == wire::PacketType::kPing;
  if (!is_ping) packet->target_prefix = 0;
  // A ping without a process id is from an older version. Omit ours too, so that the ack is no
  // larger than the ping.
  const bool is_direct_ack = packet->type == wire::PacketType::kAck && packet->target.is_zero();
  if (is_direct_ack && askers_run_ == 0) return;
  if (NamesItsRun(packet->type)) packet->from_run = own_run_;
  packet->for_run = own_run_;  // matches no receiver, but gives the packet its full size
  if (to == nullptr) return;
  if (*to == asker_ && askers_run_ != 0) {
    packet->for_run = askers_run_;
    return;
  }
  const MemberView* receiver =
      packet->target_prefix != 0 ? view_.Find({packet->target_prefix, 0}) : MemberAt(*to);
  if (receiver == nullptr) return;
  packet->for_run = RunOf(receiver->id(), receiver->attributes().boot);
  // The runtime encrypts for this id, but only a ping carries it on the wire. Without an id, the
  // runtime uses the last sender from that address, which may have been replaced since.
  if (!is_ping) packet->target_prefix = receiver->id().hi;
}

}  // namespace muster::core
