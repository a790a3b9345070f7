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

void EventIdRange::NoteStored(const Sequence& id) {
  if (id.number >= kEventsOfRunMax) high_epochs.insert(id.epoch);
}

bool EventIdRange::Contains(const Sequence& id, const Sequence& newest) const {
  if (id > newest) return false;
  // Before 0.12.0, every agent had ids such as 1-1, so programs use them to name the beginning.
  if (id.number <= 1) return true;
  if (id.epoch == newest.epoch) return id.number >= first_number;
  // Those versions count from 0. A run without stored events may have been one of them.
  if (id.number < kEventsOfRunMax) return !high_epochs.contains(id.epoch);
  // The stored events can also be from before the host got a new identity.
  const auto [low, high] = std::minmax(id.number, last_stored.number);
  if (id.epoch <= last_stored.epoch && high - low < kEventsOfRunMax) return true;
  return id.number >= first_number && id.number < first_number + kEventsOfRunMax;
}

}  // namespace muster::agent
