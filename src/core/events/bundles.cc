#include "src/core/events/bundles.h"

#include <memory>
#include <string>
#include <utility>

#include "src/core/events/assembler.h"
#include "src/core/guests/fields.h"

namespace muster::core::events {

// The format is the number of events, followed by each event's age (relative to the last event) and
// content.
UserEventRef Bundle(std::span<const UserEventRef> events) {
  const UserEvent& last = *events.back();
  auto bundle = std::make_shared<UserEvent>();
  bundle->sender = last.sender;
  bundle->sequence = last.sequence;
  bundle->previous = events.front()->previous;
  bundle->sent_at = last.sent_at;
  bundle->version = 1;
  bundle->unread.reserve(kBundleBytesMax);
  Writer all(last.sent_at, &bundle->unread);
  all.Number(events.size());
  std::string content;
  for (const UserEventRef& event : events) {
    content.clear();
    Writer one(last.sent_at, &content);
    VisitContent(one, *event);
    all.Since(event->sent_at);
    all.Text(content, kBundleBytesMax);
  }
  return bundle;
}

std::vector<UserEventRef> Unbundle(const UserEvent& bundle) {
  Reader all(bundle.sent_at, bundle.unread);
  size_t count = 0;
  all.Number(count);
  if (count == 0 || count > kBundleEventsMax || count > bundle.sequence.number) return {};
  Fragment header{.sender = bundle.sender,
                  .sequence = {bundle.sequence.epoch, bundle.sequence.number - count + 1},
                  .previous = bundle.previous};
  if (header.previous >= header.sequence) return {};
  std::vector<UserEventRef> events;
  events.reserve(count);
  std::string content;
  while (events.size() < count) {
    all.Since(header.sent_at);
    all.Text(content, kBundleBytesMax);
    if (!all.is_sound() || content.empty()) return {};
    events.push_back(ReadEvent(header, content));
    header.previous = std::exchange(header.sequence, header.sequence.Next());
  }
  return events;
}

}  // namespace muster::core::events
