#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/agent/handlers/handler_settings.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/parts.h"
#include "src/base/user_event.h"

namespace muster::agent {

// Messages for the operator about the pending events of edited or removed handlers.
struct BacklogReport {
  std::vector<std::string> notes;
  std::vector<std::string> warnings;
};

struct HandlerKey {
  // The name under which the handler's position in the event stream is saved, from
  // HandlerSettings::CursorName().
  std::string cursor;
  // The handler's event filter as text, from HandlerSettings::MatchText().
  std::string match;
};

// Returns a map from the new to the old cursor name of each edited handler. A handler counts as
// edited if exactly one removed and one added handler have the same event filter (`match`).
std::map<std::string, std::string> FindEditedHandlers(const std::vector<HandlerKey>& removed,
                                                      const std::vector<HandlerKey>& added);

// Decides what happens to a handler's pending events when the configuration changes. An edited
// handler keeps its pending events, whereas a removed handler's events are counted as lost. A
// handler's pending events are those after its cursor, which is its saved position in the event
// stream. Counting can need asynchronous disk reads, so the owner must call Continue() after each
// `wake` callback.
class HandlerBacklogs {
 public:
  // All pointers must outlive this object. `wake` must lead to a later call of Continue().
  HandlerBacklogs(api::UserEvents* events, api::HandlerStats* stats, TagsOf tags_of,
                  std::function<void()> wake)
      : events_(*events), stats_(*stats), tags_of_(std::move(tags_of)), wake_(std::move(wake)) {}

  // Detects the handlers that were edited or removed while the agent was stopped, by comparing the
  // saved cursors with the configured `handlers`. Call Continue() afterwards to count lost events.
  void CheckCursors(const std::vector<const HandlerSettings*>& handlers, api::EventHub* hub);

  // Returns whether the cursors named `to` and `from` exist and `to` is not ahead of `from` in the
  // event stream. If so, a handler that switches from `from` to `to` misses no event.
  bool Covers(const std::string& to, const std::string& from) const;
  // Copies the position of the cursor `from` to the handler `to`. Returns a message for the
  // operator.
  std::string CarryOver(const std::string& from, const HandlerSettings& to);
  // Counts the events that a removed handler will never process: those left in `reader`, plus
  // `taken` events that were read but not handled. Returns a warning, or an empty string if no
  // event is known to be lost. Continue() counts the events that must first be read from disk.
  std::string Drop(HandlerSettings removed, std::unique_ptr<api::EventReader> reader,
                   uint64_t taken);
  // Flags a cursor (a saved position in the event stream) as belonging to a removed handler, so
  // that no other handler inherits it. The cursor is kept in case its handler is added again.
  void Retire(const std::string& cursor);

  void Continue();
  // Stops counting the lost events of removed handlers, and logs the counts so far.
  void Stop();

 private:
  struct Count {
    HandlerSettings handler;
    std::unique_ptr<api::EventReader> reader;
    Sequence until;
    uint64_t events = 0;
    bool is_exact = true;
  };

  // Counts more of a removed handler's lost events. Returns true when all are counted.
  bool Advance(Count& count);
  void LogLoss(const Count& count);

  api::UserEvents& events_;
  api::HandlerStats& stats_;
  const TagsOf tags_of_;
  const std::function<void()> wake_;
  std::list<Count> counts_;
};

}  // namespace muster::agent
