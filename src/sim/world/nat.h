#pragma once

#include <map>

#include "src/base/address.h"

namespace muster::sim {

// A simulated NAT between one host and all others.
struct Nat {
  // The translated source address of the host's datagrams, at which responses also reach it. Its
  // TCP connections come from the same IP address.
  Address source;
  // Whether inbound traffic to the host's own address still reaches it.
  bool forwards_udp = true;
  bool forwards_tcp = true;
};

// The NATs of a simulated network, by host index.
class Nats {
 public:
  void Set(int host, const Nat& nat) { all_[host] = nat; }
  void Remove(int host) { all_.erase(host); }

  // Returns the host's NAT. If it has none, the result has no source and forwards everything.
  Nat Of(int host) const {
    const auto found = all_.find(host);
    return found == all_.end() ? Nat() : found->second;
  }
  Address SourceOf(int host, const Address& own) const {
    return all_.contains(host) ? all_.at(host).source : own;
  }
  // Returns the host whose NAT has this source address, or -1 if there is none.
  int HostBehind(const Address& source) const {
    for (const auto& [host, nat] : all_) {
      if (nat.source == source) return host;
    }
    return -1;
  }

 private:
  std::map<int, Nat> all_;
};

}  // namespace muster::sim
