#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "src/agent/handlers/handler_settings.h"
#include "src/agent/handlers/query_handlers.h"
#include "src/agent/handlers/run_record.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/member/queries/query_taker.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/program_run.h"

namespace muster::agent {

// Runs the programs of the config file's [[handler]] tables for their events and queries. README.md
// says what users can rely on.
class Handlers {
 public:
  static constexpr size_t kRunningMax = 4;  // programs for events

  // `loop` and `events` must outlive this object.
  Handlers(uv_loop_t* loop, std::vector<HandlerSettings> settings, api::UserEvents* events,
           TagsOf tags_of, QueryHandlers::TextOf text_of);
  ~Handlers();  // only when stopped

  // Goes on where the last run of the agent, or the last Stop(), has ended. `hub` must outlive
  // the next Stop().
  void Start(api::EventHub* hub);
  // Kills the programs that run: their events come again. `stopped` runs when no program is left,
  // maybe within the call. Suspend the QueryHub first.
  void Stop(std::function<void()> stopped);

  member::QueryTaker* query_taker() { return &queries_; }
  const api::HandlerStats& stats() const { return stats_; }
  // For `muster doctor`: one check, or none without handlers. It looks at the programs' files.
  std::vector<api::Dns::Check> Examine() const;

 private:
  struct Handler {
    HandlerSettings settings;
    std::string cursor;  // empty: it gets no user events
    std::shared_ptr<void> cursor_hold;
    std::unique_ptr<api::EventReader> reader;  // null: stopped, or it gets no events
    runtime::ProgramRun process;
    RunRecord of_events;
    RunRecord of_queries;
    bool is_too_slow = false;  // the log has said so
  };

  void Continue();
  // False: there is no event for it.
  bool StartNext(Handler& handler);
  bool Wants(Handler& handler, const api::StreamEvent& event);
  void HandleEnd(Handler& handler, const Sequence& place,
                 const runtime::ProgramRun::Result& result);
  void TellIfStopped();
  void Confirm(Handler& handler, const Sequence& place);

  uv_loop_t* loop_;
  runtime::Timer wake_;  // a reader has an event
  api::UserEvents* events_;
  TagsOf tags_of_;
  std::vector<std::unique_ptr<Handler>> handlers_;
  size_t running_ = 0;
  size_t turn_ = 0;  // the handler that may start next
  api::HandlerStats stats_;
  QueryHandlers queries_;
  std::function<void()> stopped_;
};

}  // namespace muster::agent
