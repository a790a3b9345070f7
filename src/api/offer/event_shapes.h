#pragma once

#include <string>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/offer/event_filter.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/service_directory.h"
#include "src/api/schema/schema.h"
#include "src/base/user_event.h"
#include "src/core/node.h"
#include "src/store/journal/journal_entry.h"

// Fills in the events of ../schema/schema.h. They get their id and their time from the EventHub.

namespace muster::api {

// True if event streams show this type.
bool IsPublic(core::EventType type);

// `by`: the names of the members that brought the verdict.
EventAnswer EventShape(const Backend& backend, const core::Event& event,
                       std::vector<std::string> by);
EventAnswer EventShape(const Backend& backend, const SelfEvent& event);
EventAnswer EventShape(const Backend& backend, StoreEvent event, const std::string& detail);
EventAnswer EventShape(const Backend& backend, const ServiceChange& change);

// The first event of a stream, with an empty list of members.
Json HelloShape(const Backend& backend, const Sequence& place, bool has_new_cursor);
// The last event of a stream that has lost events because of `why`.
std::string ResetText(const Backend& backend, const std::string& id, const std::string& why);

// Tells a reader that it has reached `place`, although the last events were not sent to it.
StreamEvent SkippedEvent(const Backend& backend, const Sequence& place);

// A `user` or `gap` event of the stream. Its `data` is empty, because not every event has a reader.
StreamEvent ToStreamEvent(const store::JournalEntry& entry);
// Returns the `data` of that event.
std::string EntryJson(const store::JournalEntry& entry);
UserEventAnswer RetainedShape(const Backend& backend, const UserEvent& event);

}  // namespace muster::api
