#include "tests/scenario/packet_filter.h"

#include <algorithm>
#include <utility>

namespace muster::scenario {
namespace {

bool Contains(const std::vector<int>& hosts, int host) {
  return std::find(hosts.begin(), hosts.end(), host) != hosts.end();
}

const char* TypeName(wire::PacketType type) {
  constexpr const char* kNames[wire::kPacketTypes] = {
      "", "ping", "ping-request", "ack", "nack", "pull", "gossip", "vote-request", "vote", "part"};
  return kNames[static_cast<int>(type)];
}

}  // namespace

void PacketFilter::Add(Drop drop) {
  drops_.push_back(std::move(drop));
  Install();
}

void PacketFilter::DropNothing() {
  drops_.clear();
  Install();
}

void PacketFilter::Trace(bool on) {
  traces_ = on;
  Install();
}

void PacketFilter::Install() {
  if (drops_.empty() && !traces_) {
    world_.cluster().network().SetFilter(nullptr);
    return;
  }
  world_.cluster().network().SetFilter(
      [this](int from, int to, sim::Transports transport, std::string_view bytes) {
        const bool drops = !drops_.empty() && Drops(from, to, transport, bytes);
        if (traces_ && !drops) TracePacket(from, to, transport, bytes);
        return drops;
      });
}

bool PacketFilter::Drops(int from, int to, sim::Transports transport, std::string_view bytes) {
  std::string type = "tcp";
  if (transport == sim::kUdp) {
    wire::Packet packet;
    if (world_.forge().codec().DecodePacket(bytes, &packet) != wire::Reject::kNone) return false;
    type = TypeName(packet.type);
  }
  return std::any_of(drops_.begin(), drops_.end(), [&](const Drop& drop) {
    return (drop.type == type || drop.type == "all") && Contains(drop.from, from) &&
           Contains(drop.to, to);
  });
}

void PacketFilter::TracePacket(int from, int to, sim::Transports transport,
                               std::string_view bytes) {
  std::string line = "n" + std::to_string(from + 1) + " > n" + std::to_string(to + 1) + " ";
  wire::Packet packet;
  if (transport == sim::kTcp) {
    line += "tcp " + std::to_string(bytes.size());
  } else if (world_.forge().codec().DecodePacket(bytes, &packet) != wire::Reject::kNone) {
    line += "undecodable";
  } else {
    line += std::string(TypeName(packet.type)) + " " + std::to_string(packet.sequence);
    if (packet.answers != 0) line += " to " + std::to_string(packet.answers);
    if (packet.health != 0) line += " health " + std::to_string(packet.health);
    for (const wire::Update& update : packet.updates) {
      line += std::string(", ") + world_.Label(update.id) + " " + wire::StateName(update.state) +
              " " + std::to_string(update.incarnation.epoch()) + "." +
              std::to_string(update.incarnation.counter());
    }
  }
  if (world_.cluster().network().Blocked(from, to, transport)) line += " (cut)";
  traced_.emplace_back(world_.cluster().now(), std::move(line));
}

}  // namespace muster::scenario
