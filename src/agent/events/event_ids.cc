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
  if (id.epoch >= newest.epoch) return id <= newest && id.number >= first_number;
  if (id.number < kEventsOfRunMax) return true;  // versions before 0.12.0 count from 0
  return id.number >= first_number &&
         id.number < std::max(first_number, last_stored.number) + kEventsOfRunMax;
}

}  // namespace muster::agent
