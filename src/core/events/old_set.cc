#include "src/core/events/old_set.h"

#include <memory>
#include <utility>

namespace muster::core::events {

void OldSet::Hold(TimePoint now, std::vector<UserEventRef> values) {
  constexpr Duration kWaitForSet = Duration::Seconds(60);
  values_ = std::move(values);
  if (!values_.empty()) decide_at_ = now + kWaitForSet;
}

std::vector<UserEventRef> OldSet::Run(GuestTools& tools, const Retained& present) {
  if (tools.turn.now < decide_at_) return {};
  decide_at_ = TimePoint::Never();
  if (present.keys() == 0) return std::exchange(values_, {});
  for (const UserEventRef& event : std::exchange(values_, {})) {
    if (event->is_removal() || present.Find(Retained::SubjectOf(*event))) continue;
    // The host still has it.
    auto removal = std::make_shared<UserEvent>(*event);
    removal->payload.clear();
    tools.Report({.kind = EventReport::Kind::kValue, .event = std::move(removal)});
  }
  return {};
}

}  // namespace muster::core::events
