#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/seal/cluster_key.h"
#include "src/sim/world/sim_host.h"

namespace muster::sim {

// 10.0.0.0 + host + 1, port 7946.
Address DefaultAddress(int host);

// The hosts of one simulation, by index from 0. Finds them by address and by host id.
class HostTable {
 public:
  explicit HostTable(const Rng& id_rng) : id_rng_(id_rng) {}

  // Adds a stopped host. An unset address becomes the default one. If another host has that
  // address, the new host gets its packets from now on.
  int Add(HostConfig config, Disk disk);
  Disk FreshDisk();
  void SetAddress(int host, const Address& address);
  int HostAt(const Address& address) const;  // -1: no host
  // The keys of this host; null if it has none.
  const seal::KeyRing* KeysOf(int host);

  size_t size() const { return hosts_.size(); }
  int count() const { return static_cast<int>(hosts_.size()); }  // as an index
  SimHost& operator[](int host) { return *hosts_[static_cast<size_t>(host)]; }
  const SimHost& operator[](int host) const { return *hosts_[static_cast<size_t>(host)]; }
  core::Node& NodeAt(int host);  // the host must run a core::Node
  const core::Node& NodeAt(int host) const;

  // ---- Host ids ----
  // The last process of a host id.
  struct Run {
    int host = -1;
    TimePoint ended_at = TimePoint::Never();  // Never(): it runs
    uint64_t boot = 0;
  };
  void NoteStart(int host, uint64_t boot = 0) {
    runs_[(*this)[host].disk().id] = {host, TimePoint::Never(), boot};
  }
  void NoteEnd(int host, TimePoint at);
  const Run* FindRun(const HostId& id) const { return runs_.Find(id); }
  int HostOf(const HostId& id) const;  // the host that last ran this id; -1: none

 private:
  Rng id_rng_;
  std::vector<std::unique_ptr<SimHost>> hosts_;
  LookupMap<Address, int> by_address_;
  LookupMap<HostId, Run> runs_;
  std::map<uint8_t, seal::KeyRing> keys_;  // by HostConfig::key
};

}  // namespace muster::sim
