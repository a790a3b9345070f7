#include "src/sim/journal.h"

#include <optional>
#include <utility>

#include "src/wire/message.h"

namespace muster::sim {
namespace {

// What an event of the core means to users. Nothing if other protocols have no such change.
std::optional<Sight> SightOf(core::EventType type) {
  switch (type) {
    case core::EventType::kMemberJoined:
      return Sight::kJoined;
    case core::EventType::kMemberSuspected:
      return Sight::kSuspected;
    case core::EventType::kMemberRefuted:
      return Sight::kRefuted;
    case core::EventType::kMemberFailed:
      return Sight::kFailed;
    case core::EventType::kMemberLeft:
      return Sight::kLeft;
    case core::EventType::kMemberReturned:
      return Sight::kReturned;
    default:
      return std::nullopt;
  }
}

}  // namespace

void Journal::Add(int host, const core::Event& event) {
  timeline_.Note(static_cast<uint64_t>(event.type));
  timeline_.Note(event.member.Hash());
  if (const std::optional<Sight> sight = SightOf(event.type); sight && sighting_listener_) {
    Sighting sighting;
    sighting.sight = *sight;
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
