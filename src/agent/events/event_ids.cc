#include "src/agent/events/event_ids.h"

#include <algorithm>

#include "src/base/hash.h"

namespace muster::agent {
namespace {

// The assumed maximum number of events of an earlier agent process whose last ID is unknown.
constexpr uint64_t kEventsOfRunMax = 1'000'000'000;

}  // namespace

// The result is below 10^11, which leaves room in the journal for 170 billion events per process.
uint64_t FirstEventNumber(const HostId& host) {
  return kEventsOfRunMax + HashCombine(host.hi, host.lo) % 99'000 * 1'000'000;
}

void EventIdRange::NoteStored(const Sequence& id) {
  if (id.number >= kEventsOfRunMax) high_epochs.insert(id.epoch);
}

bool EventIdRange::Contains(const Sequence& id, const Sequence& newest) const {
  if (id > newest) return false;
  // Before 0.12.0, all agents had IDs such as 1-1, so clients use them to mean "from the start".
  if (id.number <= 1) return true;
  if (id.epoch == newest.epoch) return id.number >= first_number;
  // Versions before 0.12.0 count from 0, and any epoch that is not in `high_epochs` may be theirs.
  if (id.number < kEventsOfRunMax) return !high_epochs.contains(id.epoch);
  // Also accept an ID whose counter is near that of the last stored event. The host may have had
  // another host ID then, and so have counted from a different `first_number`.
  const auto [low, high] = std::minmax(id.number, last_stored.number);
  if (id.epoch <= last_stored.epoch && high - low < kEventsOfRunMax) return true;
  return id.number >= first_number && id.number < first_number + kEventsOfRunMax;
}

}  // namespace muster::agent
