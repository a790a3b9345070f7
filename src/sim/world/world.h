#pragma once

#include <cstdint>

#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/sim/world/deadlines.h"
#include "src/sim/world/event_disk.h"
#include "src/sim/world/host_table.h"
#include "src/sim/world/network.h"
#include "src/sim/world/sim_stream_table.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {

// Counts the effects of injected host faults. NetworkCounts does the same for network faults.
struct HostFaultCounts {
  uint64_t held_inputs = 0;        // inputs queued because the process was not reading
  uint64_t dropped_full = 0;       // datagrams lost because the receive buffer was full
  uint64_t blocked_sends = 0;      // sends held back by HostFaults::Block
  uint64_t blocked_deadlines = 0;  // timers that fired during a HostFaults::Block
  uint64_t late_deadlines = 0;     // timers that fired late, by injected delay or lack of CPU
  uint64_t cpu_slices = 0;         // time slices given to hosts that share their CPU
  uint64_t clock_changes = 0;      // injected clock skews, jumps and steps
};

// The environment of all processes in one simulation: time, network and hosts. Never copy or move
// it, because its fields point to each other.
struct World {
  World(const NetworkConfig& config, Duration disk_time, const Rng& network_rng, const Rng& id_rng)
      : network(config, network_rng), hosts(id_rng), reports(&timeline, disk_time) {}

  TimePoint now() const { return timeline.now(); }
  TimePoint LocalTime(int host) const { return hosts[host].clock.ToLocal(now()); }

  core::RecordPool pool;  // declared first, so that it outlives all member records
  Timeline timeline;
  Network network;
  HostTable hosts;
  StreamTable streams{&timeline, &network, &hosts};
  Deadlines deadlines{&timeline, hosts};
  ReportQueue reports;
  HostFaultCounts faults;
};

}  // namespace muster::sim
