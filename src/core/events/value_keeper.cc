#include "src/core/events/value_keeper.h"

#include <utility>

#include "src/core/events/patches.h"
#include "src/wire/level.h"

namespace muster::core::events {

ValueKeeper::ValueKeeper(const GuestTools& tools, const Start& start, const History& history,
                         Retained* retained, MarkKeeper* mark_keeper, Pulls* pulls)
    : tools_(tools),
      apply_change_(start.only_values ? start.apply_change : nullptr),
      history_(history),
      retained_(*retained),
      mark_keeper_(*mark_keeper),
      pulls_(*pulls) {
  for (const UserEventRef& event : start.retained) (void)TakeValue(event);
}

bool ValueKeeper::TakeValue(const UserEventRef& event) {
  if (!retained_.Merge(event, IsOld(*event))) return false;
  // Set the mark even for a removal that is evicted immediately, because an audit may wait for it.
  mark_keeper_.SetMark({Retained::SubjectOf(*event), true, event->rank(), event->sent_at});
  if (event->is_removal()) mark_keeper_.EvictRemovals();
  return true;
}

void ValueKeeper::TakeValueAlone(const UserEventRef& event) {
  const size_t keys = retained_.keys();
  if (!event->is_retained() || !TakeValue(event)) return;
  const bool is_shown = !event->is_removal() || !IsOld(*event) || retained_.keys() < keys;
  if (!is_shown && retained_.Find(Retained::SubjectOf(*event)) == nullptr) return;
  tools_.Report({.kind = EventReport::Kind::kValue, .event = event, .is_shown = is_shown});
}

void ValueKeeper::TakeHeldValues(const HostId& sender, const Sequence& after,
                                 const Sequence& last) {
  for (UserEventRef event = history_.After(sender, after); event && event->sequence <= last;
       event = history_.After(sender, event->sequence)) {
    TakeValueAlone(event);
  }
}

// If no patch applies, anti-entropy detects the missing value and fetches it in full.
void ValueKeeper::TakePatches(const UserEvent& of_key) {
  if (apply_change_ == nullptr) return;
  const HostId subject = Retained::SubjectOf(of_key);
  UserEventRef value = retained_.Find(subject);
  if (value == nullptr) return;
  for (UserEventRef event = history_.After(value->sender, value->sequence); event != nullptr;
       event = history_.After(event->sender, event->sequence)) {
    UserEventRef next = ApplyPatch(apply_change_, *value, *event);
    if (next == nullptr) continue;
    value = std::move(next);
    TakeValueAlone(value);
    pulls_.OnProgress(subject, value->rank());
  }
}

std::shared_ptr<UserEvent> ValueKeeper::PatchFor(const UserEvent& value,
                                                 std::string_view change) const {
  if (apply_change_ == nullptr || change.empty() || !value.is_retained()) return nullptr;
  // Send the full value if a member is too old to apply patches, or if we are alone: our first
  // peers will get this event without having the value to patch.
  if (tools_.view.table().level() < wire::Level::kThird || tools_.view.others_up() == 0)
    return nullptr;
  const UserEventRef old = retained_.Find(Retained::SubjectOf(value));
  if (old == nullptr || old->sender != tools_.turn.identity.id) return nullptr;
  return MakePatch(apply_change_, *old, value, change);
}

}  // namespace muster::core::events
