#include "src/agent/events/event_ids.h"

#include <algorithm>

#include "src/base/hash.h"

namespace muster::agent {
namespace {

// The assumed limit on the events of an earlier run whose end is not stored.
constexpr uint64_t kEventsOfRunMax = 1'000'000'000;

}  // namespace

// It stays below 10^11, so the journal has room for 170 billion events in each run.
uint64_t FirstEventNumber(const HostId& host) {
  return kEventsOfRunMax + HashCombine(host.hi, host.lo) % 99'000 * 1'000'000;
}

bool EventIdRange::Contains(const Sequence& id, const Sequence& newest) const {
  if (id > newest) return false;
  // Versions before 0.12.0 count from 0. In a later run, such an id comes before all events.
  if (id.number < kEventsOfRunMax) return true;
  if (id.epoch == newest.epoch) return id.number >= first_number;
  // The stored events can also be from before the host got a new identity.
  const auto [low, high] = std::minmax(id.number, last_stored.number);
  if (id.epoch <= last_stored.epoch && high - low < kEventsOfRunMax) return true;
  return id.number >= first_number && id.number < first_number + kEventsOfRunMax;
}

}  // namespace muster::agent
