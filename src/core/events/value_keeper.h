#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "src/base/user_event.h"
#include "src/core/events/history.h"
#include "src/core/events/mark_keeper.h"
#include "src/core/events/port.h"
#include "src/core/events/pulls.h"
#include "src/core/events/retained.h"
#include "src/core/guests/guests.h"

namespace muster::core::events {

// Merges values into the retained set and sets their marks. It also makes and applies patches.
class ValueKeeper {
 public:
  // Restores the values in `start`.
  ValueKeeper(const GuestTools& tools, const Start& start, const History& history,
              Retained* retained, MarkKeeper* mark_keeper, Pulls* pulls);

  bool keeps_removals() const { return mark_keeper_.keeps_removals(); }

  // False if the set has a newer value.
  bool TakeValue(const UserEventRef& event);
  // The same for an event that readers do not get in its order. They hear of the new value.
  void TakeValueAlone(const UserEventRef& event);
  // The values of events that are here, but will never be delivered.
  void TakeHeldValues(const HostId& sender, const Sequence& after, const Sequence& last);
  // Applies the patches that are here already and follow the value of this event's key.
  void TakePatches(const UserEvent& of_key);
  // The patch that may travel in place of our next value. Null: the value itself travels.
  std::shared_ptr<UserEvent> PatchFor(const UserEvent& value, std::string_view change) const;

 private:
  bool IsOld(const UserEvent& event) const { return event.sent_at < tools_.turn.now - kMemory; }

  GuestTools tools_;
  const ApplyChange apply_change_;  // may be null
  const History& history_;
  Retained& retained_;
  MarkKeeper& mark_keeper_;
  Pulls& pulls_;
};

}  // namespace muster::core::events
