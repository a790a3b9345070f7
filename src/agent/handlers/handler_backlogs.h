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
  std::string cursor;  // HandlerSettings::CursorName()
  std::string match;   // HandlerSettings::MatchText()
};

// Returns a map from the new to the old cursor name of each edited handler. A handler counts as
// edited if exactly one removed and one added handler have the same event filter (`match`).
std::map<std::string, std::string> FindEditedHandlers(const std::vector<HandlerKey>& removed,
                                                      const std::vector<HandlerKey>& added);

// Decides what happens to a handler's pending events when the configuration changes. An edited
// handler keeps its pending events, whereas a removed handler's events are counted as lost.
class HandlerBacklogs {
 public:
  // All pointers must outlive this object. `wake` must lead to a later call of Continue().
  HandlerBacklogs(api::UserEvents* events, api::HandlerStats* stats, TagsOf tags_of,
                  std::function<void()> wake)
      : events_(*events), stats_(*stats), tags_of_(std::move(tags_of)), wake_(std::move(wake)) {}

  // Compares the cursors on disk with the handlers, which can have changed while no agent ran.
  // Call Continue() afterwards.
  void CheckCursors(const std::vector<const HandlerSettings*>& handlers, api::EventHub* hub);

  // Returns whether the cursors `to` and `from` exist and `to` is not ahead, so that a handler that
  // switches to `to` misses no event.
  bool Covers(const std::string& to, const std::string& from) const;
  // Copies the position of the cursor `from` to the handler `to`. Returns a message for the
  // operator.
  std::string CarryOver(const std::string& from, const HandlerSettings& to);
  // Counts a removed handler's lost events: those left in `reader`, plus `taken`. Returns a
  // warning, or an empty string if none is known to be lost. Continue() counts those still on disk.
  std::string Drop(HandlerSettings removed, std::unique_ptr<api::EventReader> reader,
                   uint64_t taken);
  // Marks the cursor of a removed handler, so that no other handler takes it over. The cursor is
  // kept in case its handler is added again.
  void Retire(const std::string& cursor);

  void Continue();
  // Stops counting, and logs the lost events found so far.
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
