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

// Merges values into the retained set, and keeps the version vector consistent with that set. It
// also creates and applies patches. The objects that it points to must outlive it.
class ValueKeeper {
 public:
  // Restores the saved values from `start.retained`.
  ValueKeeper(const GuestTools& tools, const Start& start, const History& history,
              Retained* retained, MarkKeeper* mark_keeper, Pulls* pulls);

  bool keeps_removals() const { return mark_keeper_.keeps_removals(); }

  // Merges a retained event without reporting it. Returns false if the set has a newer value.
  bool TakeValue(const UserEventRef& event);
  // Merges an event that bypasses ordered delivery, and reports its value as kValue if it is new.
  void TakeValueAlone(const UserEventRef& event);
  // Merges the values of the buffered events in (`after`, `last`], which delivery is skipping.
  void TakeHeldValues(const HostId& sender, const Sequence& after, const Sequence& last);
  // Applies any buffered deltas (see patches.h) to the retained value with the key of `of_key`.
  void TakePatches(const UserEvent& of_key);
  // Returns a patch to send instead of `value`, or null if the full value must be sent.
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
