#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/sim/user_events.h"
#include "src/sim/world/timeline.h"
#include "src/sim/world/world.h"

namespace muster::sim {

struct BurstCounts {
  uint64_t taken = 0;     // the number of events that the agents accepted for sending
  uint64_t refusals = 0;  // batches that flow control rejected fully or in part
};

// Simulates clients that publish many user events in order, batch by batch, as fast as their agents
// accept the events. This exercises flow control: rejected events are retried, as in a real agent.
// The simulator must pass each SimEvent of kind kOffer to HandleOffer().
class Bursts {
 public:
  static constexpr size_t kBatchMax = 1'000;  // the most events per batch, as in the HTTP API
  static constexpr Duration kRetryEvery = Duration::Millis(2);

  // `disk_time` is the simulated time to write a batch of events to disk. A client waits that long
  // before it submits the next batch.
  Bursts(World* world, UserEvents* events, Duration disk_time)
      : world_(*world), events_(*events), disk_time_(disk_time) {}

  // Starts to publish `drafts` on `host`. Any previous burst of that host must have ended. The
  // burst ends early if the agent stops, or rejects an event for a reason other than flow control.
  void Send(int host, std::vector<core::events::Draft> drafts);
  // Returns the number of events left in the host's burst, or 0 if it has ended.
  size_t unsent(int host) const;
  const BurstCounts& counts() const { return counts_; }

  void HandleOffer(const SimEvent& event);

 private:
  struct Burst {
    uint32_t run = 0;  // identifies the host's process (SimHost::run()) that began the burst
    std::vector<core::events::Draft> drafts;
    size_t taken = 0;
  };
  void OfferAfter(Duration wait, int host);

  World& world_;
  UserEvents& events_;
  const Duration disk_time_;
  std::map<int, Burst> bursts_;  // the current burst of each host, by host index
  BurstCounts counts_;
};

}  // namespace muster::sim
