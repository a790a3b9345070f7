#pragma once

#include <map>

#include "src/base/address.h"

namespace muster::sim {

// What stands between one host and all others.
struct Nat {
  // Its datagrams come from here, and answers get through here. Its connections have this IP.
  Address source;
  // Whether its own address still leads to it.
  bool forwards_udp = true;
  bool forwards_tcp = true;
};

// The hosts that are behind a NAT, by index.
class Nats {
 public:
  void Set(int host, const Nat& nat) { all_[host] = nat; }
  void Remove(int host) { all_.erase(host); }

  // For a host without one, it has no source, and forwards all.
  Nat Of(int host) const {
    const auto found = all_.find(host);
    return found == all_.end() ? Nat() : found->second;
  }
  Address SourceOf(int host, const Address& own) const {
    return all_.contains(host) ? all_.at(host).source : own;
  }
  // -1: no host has this source.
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
