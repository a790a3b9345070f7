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

// Writes values to Retained, the store of the newest value of each key, and updates the version
// vector with each write, so that the store and the vector stay consistent. It also creates and
// applies deltas (patches.h). `history` and the objects passed by pointer must outlive this object.
class ValueKeeper {
 public:
  // Restores the saved values from `start.retained`.
  ValueKeeper(const GuestTools& tools, const Start& start, const History& history,
              Retained* retained, MarkKeeper* mark_keeper, Pulls* pulls);

  bool keeps_removals() const { return mark_keeper_.keeps_removals(); }

  // Stores a retained event as the value of its key, without notifying the application. Returns
  // false if the event was not stored, for example because the key has a newer value.
  bool TakeValue(const UserEventRef& event);
  // Stores the value of a retained event without delivering the event itself. A new value causes an
  // EventReport of kind kValue, but users never see an old removal that replaces no value.
  void TakeValueAlone(const UserEventRef& event);
  // Stores the retained values among the buffered events of `sender` in the range (`after`,
  // `last`]. Call it when ordered delivery skips that range, so that the values are not lost.
  void TakeHeldValues(const HostId& sender, const Sequence& after, const Sequence& last);
  // Applies any buffered deltas (see patches.h) to the retained value with the key of `of_key`.
  void TakePatches(const UserEvent& of_key);
  // Returns an event with the delta `change`, to send instead of `value`. Returns null if the full
  // value must be sent.
  std::shared_ptr<UserEvent> PatchFor(const UserEvent& value, std::string_view change) const;

 private:
  bool IsOld(const UserEvent& event) const { return event.sent_at < tools_.turn.now - kMemory; }

  GuestTools tools_;
  const ApplyChange apply_change_;  // applies a delta to a payload; null if deltas are not used
  const History& history_;
  Retained& retained_;
  MarkKeeper& mark_keeper_;
  Pulls& pulls_;
};

}  // namespace muster::core::events
