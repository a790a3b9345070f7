#include "src/core/events/supplier.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace muster::core::events {

Supplier::Supplier(Turn* turn, Mailer* mailer, Spreader* spreader, const Stores& stores)
    : turn_(*turn),
      mailer_(*mailer),
      spreader_(*spreader),
      stores_(stores),
      budget_(kBytesPerSecond, kBurstBytes, turn->now) {}

UserEventRef Supplier::FindNext(const Pull& pull, None* none) const {
  if (pull.is_value) return stores_.retained.Find(pull.subject);
  const History& history = stores_.history;
  UserEventRef event = history.After(pull.subject, pull.after);
  for (; event != nullptr && event->sent_at < pull.since;
       event = history.After(pull.subject, event->sequence)) {
    none->lost = event->sequence;
    none->since = event->sent_at;
  }
  if (none->lost.is_set()) return nullptr;
  if (event != nullptr && event->Follows(pull.after)) return event;
  if (history.DroppedOf(pull.subject) > pull.after) {
    none->lost = history.DroppedOf(pull.subject);
    none->since = history.horizon();
  }
  return nullptr;
}

void Supplier::OnPull(const Source& source, const Pull& pull) {
  None none{.subject = pull.subject};
  const UserEventRef event = FindNext(pull, &none);
  if (event == nullptr) {
    if (!pull.is_value && !none.lost.is_set()) ShowWayOn(source, pull, &none);
    return mailer_.Send(source.from, none);
  }
  // An own event that has not left may still be lost in a crash. The asker tries again.
  if (event->sender == turn_.identity.id && stores_.outgoing.Holds(event->sequence)) return;
  if (!budget_.Take(turn_.now, static_cast<int64_t>(event->bytes()))) return;
  if (Mailer::IsLarge(*event)) return spreader_.Give(event, source.sender);
  if (pull.is_value) return mailer_.SendEvent(source.from, event, {});
  SendRun(source, pull, event);
}

void Supplier::ShowWayOn(const Source& source, const Pull& pull, None* none) {
  const UserEventRef later = stores_.history.After(pull.subject, pull.after);
  if (later == nullptr || later->sequence > stores_.marks.LatestOf(pull.subject)) return;
  if (stores_.history.After(pull.subject, Sequence()) != later) {
    // We have events from before the hole, so we have waited for it, and given up.
    none->lost = later->previous;
    none->since = later->sent_at;
  } else if (budget_.Take(turn_.now, static_cast<int64_t>(later->bytes()))) {
    // We may never have wanted it. With the later event, the asker can decide by itself.
    if (Mailer::IsLarge(*later)) return spreader_.Give(later, source.sender);
    mailer_.SendEvent(source.from, later, {});
  }
}

void Supplier::SendRun(const Source& source, const Pull& pull, UserEventRef event) {
  const auto is_held = [&pull](const Sequence& sequence) {
    const uint64_t i = sequence.number - pull.after.number - 2;
    return sequence.epoch == pull.after.epoch && i < 32 && (pull.held >> i & 1) != 0;
  };
  std::vector<UserEventRef> run;
  const size_t wanted = std::clamp<size_t>(pull.run, 1, kRunMax);
  for (; event != nullptr && run.size() < wanted && !Mailer::IsLarge(*event);
       event = stores_.history.After(pull.subject, event->sequence)) {
    if (event->sender == turn_.identity.id && stores_.outgoing.Holds(event->sequence)) break;
    if (!is_held(event->sequence)) run.push_back(event);
  }
  for (const UserEventRef& each : run) {
    budget_.Force(turn_.now, static_cast<int64_t>(each->bytes()));
    mailer_.SendEvent(source.from, each, {.is_last = each == run.back()});
  }
}

}  // namespace muster::core::events
