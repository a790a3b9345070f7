#include "src/sim/journal.h"

#include <utility>

#include "src/sim/world/core_process.h"
#include "src/wire/message.h"

namespace muster::sim {

void Journal::Add(int host, const core::Event& event) {
  timeline_.Note(static_cast<uint64_t>(event.type));
  timeline_.Note(event.member.Hash());
  Sighting sighting;
  if (sighting_listener_ && SightOf(event, &sighting.sight)) {
    sighting.is_unconfirmed = wire::IsUnconfirmed(event.reason);
    sighting.subject = hosts_.HostOf(event.member);
    sighting.own = event.by == static_cast<uint32_t>(hosts_[host].disk().id.hi >> 32);
    Add(host, sighting);
  }
  if (!records_ && !listener_) return;
  Recorded recorded{timeline_.now(), host, event};
  if (listener_) listener_(recorded);
  if (records_) events_.push_back(std::move(recorded));
}

void Journal::Add(int host, Sighting sighting) {
  if (!sighting_listener_ || sighting.subject == host) return;
  sighting.at = timeline_.now();
  sighting.observer = host;
  sighting_listener_(sighting);
}

}  // namespace muster::sim
