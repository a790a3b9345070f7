#pragma once

#include <sys/types.h>
#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/handlers/handler_backlogs.h"
#include "src/agent/handlers/handler_settings.h"
#include "src/agent/handlers/handler_tries.h"
#include "src/agent/handlers/query_handlers.h"
#include "src/agent/handlers/run_record.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/parts.h"
#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/member/common/folder_writer.h"
#include "src/member/queries/query_taker.h"
#include "src/runtime/loop/errands.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/program_run.h"

namespace muster::agent {

// Runs the programs of the config file's [[handler]] tables for their events and queries. README.md
// says what users can rely on.
class Handlers {
 public:
  static constexpr size_t kRunningMax = 4;  // programs for events
  // An event is given up when the agent has ended during so many runs for it.
  static constexpr int kTriesMax = 3;
  // A program of this host whose process is not known, such as a client over TCP.
  static constexpr pid_t kUnknownProcess = -1;

  using Examined = std::function<void(const std::vector<api::Dns::Check>& checks)>;

  // `loop`, `events` and `folder` must outlive this object. Without a folder, no try is kept.
  // Blocks, so call it before the loop runs.
  Handlers(uv_loop_t* loop, std::vector<HandlerSettings> settings, api::UserEvents* events,
           TagsOf tags_of, QueryHandlers::TextOf text_of, member::FolderWriter* folder = nullptr);
  ~Handlers();  // only when stopped

  // Goes on where the last run of the agent, or the last Stop(), has ended. `hub` must outlive
  // the next Stop().
  void Start(api::EventHub* hub);
  // Kills the programs that run: their events come again, unless they requested the stop. `stopped`
  // runs when no program is left, maybe within the call. Suspend the QueryHub first.
  void Stop(std::function<void()> stopped);

  // Sets `shown_path`. Waits for the disk.
  static void ChooseShownPaths(std::vector<HandlerSettings>* settings);
  // Replaces the settings, after ChooseShownPaths(). A handler that stays goes on, also with a new
  // timeout or a new `run`. One that is removed ends its present run.
  BacklogReport Configure(std::vector<HandlerSettings> settings);

  // ---- Who ends the agent ----
  // `process` has asked for a restart or a leave. Returns whether it belongs to a handler, whose
  // event then counts as handled at Stop(). With kUnknownProcess, Stop() counts as an attempt.
  bool NoteRequest(pid_t process);
  // That restart was refused.
  void ForgetRequests();
  // Call it before the Stop() of a restart, so that the log tells it from a shutdown.
  void NoteRestart() { ConfirmRequests("handler.restart"); }
  // `process` has sent a signal that ends the agent, perhaps without a Stop(). `noted` runs when
  // the process may exit, maybe within the call.
  void NoteSignal(pid_t process, std::function<void()> noted);

  member::QueryTaker* query_taker() { return &queries_; }
  const api::HandlerStats& stats() const { return stats_; }
  // For `muster doctor`: one check, or none without handlers. It looks at the programs' files.
  // `done` may run within the call.
  void Examine(Examined done);

 private:
  // Whether the present run has asked for the agent's end.
  enum class Asked : uint8_t { kNo, kPerhaps, kYes, kConfirmed };

  struct Handler {
    Handler(uv_loop_t* loop, runtime::Errands* disk)
        : of_events(disk), of_queries(disk), pause(loop) {}

    HandlerSettings settings;
    std::string cursor;  // empty: it gets no user events
    std::shared_ptr<void> cursor_hold;
    std::unique_ptr<api::EventReader> reader;  // null: stopped, or it gets no events
    runtime::ProgramRun process;
    RunRecord of_events;
    RunRecord of_queries;
    bool is_too_slow = false;               // the log has said so
    std::optional<api::StreamEvent> event;  // taken from the reader, and not handled yet
    bool is_busy = false;                   // it counts in running_
    HandlerTries::Record tries;
    bool is_counted = false;  // `tries` includes the present run
    Asked asked = Asked::kNo;
    runtime::Timer pause;   // after its program could not start
    uint64_t pause_ms = 0;  // the last one for this event
  };

  api::Dns::Check Judge(const std::vector<ProgramFile>& files) const;
  // Gives the state of `handler` to the edited version `settings`.
  std::string CarryOver(Handler& handler, const HandlerSettings& settings);
  // Returns a warning if events are lost. `is_covered`: another handler gets them.
  std::string Remove(Handler& handler, bool is_covered);
  void WakeSoon();
  void OpenReader(Handler& handler);
  std::unique_ptr<api::EventReader> CloseReader(Handler& handler);
  void Continue();
  // False: there is no event for it.
  bool TakeNext(Handler& handler);
  bool Wants(Handler& handler, const api::StreamEvent& event);
  // Returns the gap that the handler gets in the place of the event, if any.
  std::optional<api::StreamEvent> GiveUp(Handler& handler, const api::StreamEvent& event);
  void BeginTry(Handler& handler);
  void TakeBackTry(Handler& handler);
  void Launch(Handler& handler);
  void Release(Handler& handler);
  void HandleEnd(Handler& handler, const runtime::ProgramRun::Result& result);
  void TellIfStopped();
  // Marks the events of the handlers that have requested a stop or restart as handled.
  void ConfirmRequests(const char* log_event);
  void Confirm(Handler& handler, const Sequence& place);

  uv_loop_t* loop_;
  runtime::Timer wake_;  // a reader has an event
  api::UserEvents* events_;
  member::FolderWriter* folder_;
  TagsOf tags_of_;
  std::vector<std::unique_ptr<Handler>> handlers_;
  std::vector<std::unique_ptr<Handler>> removed_;  // their programs may still run
  api::EventHub* hub_ = nullptr;                   // null: stopped
  uint64_t configurations_ = 0;
  runtime::Errands disk_;  // looks at the programs' files
  HandlerTries tries_;
  size_t running_ = 0;
  bool is_last_try_ = false;  // it runs alone
  bool is_ending_ = false;    // after a signal
  size_t turn_ = 0;           // the handler that may start next
  api::HandlerStats stats_;
  QueryHandlers queries_;
  HandlerBacklogs backlogs_;
  std::function<void()> stopped_;
};

}  // namespace muster::agent
