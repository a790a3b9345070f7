#pragma once

#include <map>

#include "src/base/address.h"

namespace muster::sim {

// A simulated NAT between one host and all others.
struct Nat {
  // The address that peers see as the source of the host's datagrams. Responses sent to this
  // address reach the host. The host's TCP connections also appear to come from this IP address.
  Address source;
  // Whether UDP and TCP traffic sent to the host's untranslated address still reaches the host.
  bool forwards_udp = true;
  bool forwards_tcp = true;
};

// Records which simulated hosts are behind a NAT, so that the simulated network can translate their
// addresses. Hosts are identified by their index.
class Nats {
 public:
  void Set(int host, const Nat& nat) { all_[host] = nat; }
  void Remove(int host) { all_.erase(host); }

  // Returns the host's NAT. For a host without one, returns a default Nat, whose `source` is unset
  // and which lets all inbound traffic through.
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
