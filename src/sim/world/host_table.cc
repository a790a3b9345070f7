#include "src/sim/world/host_table.h"

#include <string>
#include <utility>

#include "src/base/check.h"

namespace muster::sim {

Address DefaultAddress(int host) {
  return Address::V4((10u << 24) + static_cast<uint32_t>(host) + 1, kDefaultPort);
}

int HostTable::Add(HostConfig config, Disk disk) {
  const int host = static_cast<int>(hosts_.size());
  if (!config.address.is_set()) config.address = DefaultAddress(host);
  by_address_[config.address] = host;
  hosts_.push_back(std::make_unique<SimHost>(std::move(config), std::move(disk), host));
  return host;
}

Disk HostTable::FreshDisk() {
  Disk disk;
  disk.id = {id_rng_.Next(), id_rng_.Next()};
  return disk;
}

void HostTable::SetAddress(int host, const Address& address) {
  Address& own = (*this)[host].config().address;
  const int* holder = by_address_.Find(own);
  if (holder != nullptr && *holder == host) by_address_.Erase(own);
  own = address;
  by_address_[address] = host;
}

const seal::KeyRing* HostTable::KeysOf(int host) {
  const uint8_t number = (*this)[host].config().key;
  if (number == 0) return nullptr;
  seal::KeyRing& ring = keys_[number];
  if (ring.empty()) {
    // Base64 of 32 bytes. The same number gives the same key in each run.
    std::string text(44, 'A');
    text[0] = static_cast<char>('A' + number % 26);
    text[1] = static_cast<char>('A' + number / 26);
    text[43] = '=';
    MUSTER_CHECK(ring.Add(*seal::ClusterKey::FromText(text)).ok());
  }
  return &ring;
}

core::Node& HostTable::NodeAt(int host) {
  core::Node* node = (*this)[host].node();
  MUSTER_CHECK(node != nullptr);
  return *node;
}

const core::Node& HostTable::NodeAt(int host) const {
  const core::Node* node = (*this)[host].node();
  MUSTER_CHECK(node != nullptr);
  return *node;
}

void HostTable::NoteEnd(int host, TimePoint at) {
  // Another host may have run a copy of the id since.
  Run* run = runs_.Find((*this)[host].disk().id);
  if (run != nullptr && run->host == host) run->ended_at = at;
}

int HostTable::HostOf(const HostId& id) const {
  const Run* run = FindRun(id);
  return run == nullptr ? -1 : run->host;
}

int HostTable::HostAt(const Address& address) const {
  const int* host = by_address_.Find(address);
  return host == nullptr ? -1 : *host;
}

}  // namespace muster::sim
