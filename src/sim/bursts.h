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
  uint64_t taken = 0;     // events
  uint64_t refusals = 0;  // batches that found no room for all their events
};

// Plays users who send many events in order, as fast as their agents take them. A user sends one
// batch after the other. Refused events are offered again and again, as by an agent that waits for
// room.
class Bursts {
 public:
  static constexpr size_t kBatchMax = 1'000;  // as in the API
  static constexpr Duration kRetryEvery = Duration::Millis(2);

  // `disk_time`: how long the user waits for the answer to a batch.
  Bursts(World* world, UserEvents* events, Duration disk_time)
      : world_(*world), events_(*events), disk_time_(disk_time) {}

  // The host must have no unsent events. The burst ends early if the process ends, or if it refuses
  // an event for another reason than lack of room.
  void Send(int host, std::vector<core::events::Draft> drafts);
  // 0 when the burst has ended.
  size_t unsent(int host) const;
  const BurstCounts& counts() const { return counts_; }

  void HandleOffer(const SimEvent& event);

 private:
  struct Burst {
    uint32_t run = 0;  // of the process
    std::vector<core::events::Draft> drafts;
    size_t taken = 0;
  };
  void OfferAfter(Duration wait, int host);

  World& world_;
  UserEvents& events_;
  const Duration disk_time_;
  std::map<int, Burst> bursts_;  // by host
  BurstCounts counts_;
};

}  // namespace muster::sim
