#pragma once

#include <uv.h>

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/agent/common/folder_watch.h"
#include "src/agent/common/identity_keeper.h"
#include "src/agent/events/event_keeper.h"
#include "src/agent/handlers/handlers.h"
#include "src/agent/history/history_keeper.h"
#include "src/agent/http_access_keeper.h"
#include "src/agent/inquiries/inquiries.h"
#include "src/agent/inquiries/questions.h"
#include "src/agent/join_limit.h"
#include "src/agent/keys/key_service.h"
#include "src/agent/keys/own_keys.h"
#include "src/agent/own_identity.h"
#include "src/agent/place/address_keeper.h"
#include "src/agent/place/member_file.h"
#include "src/agent/presence_keeper.h"
#include "src/agent/restart/handover.h"
#include "src/agent/restart/restarter.h"
#include "src/agent/self_report.h"
#include "src/agent/services/service_keeper.h"
#include "src/agent/signals.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"
#include "src/api/offer/driver_backend.h"
#include "src/api/server.h"
#include "src/base/exit_code.h"
#include "src/base/time.h"
#include "src/core/common/event.h"
#include "src/runtime/driver.h"

namespace muster::agent {

// Connects the parts of one agent: data folder, identity, driver, datastore, API, handlers,
// signals. Start() starts them in this order. Stop() closes them in reverse order: handlers, API,
// services, datastore, driver, last save of user events, history, members and identity, lock of the
// data folder. Only for this folder.
class RunningAgent {
 public:
  // `handover`: from the previous program of this process, if the agent has restarted itself.
  RunningAgent(const Config& config, Settings settings, StartKeys keys, api::HttpAccess access,
               const Handover& handover);
  ~RunningAgent();
  RunningAgent(const RunningAgent&) = delete;
  RunningAgent& operator=(const RunningAgent&) = delete;

  // If this fails, call Stop() and Run() all the same, to close the handles.
  absl::Status Start();
  // Returns the exit code when everything is closed.
  ExitCode Run();
  // Stops the agent with this exit code. Later calls do nothing.
  void Stop(ExitCode exit_code);

 private:
  absl::Status TakeIdentity();
  runtime::Driver::Config ConfigureDriver();
  absl::Status StartDriver(TimePoint started);
  void StartBackend(TimePoint started);
  absl::Status StartPresence();
  absl::Status StartServer();
  void StartJoinLimit();

  void OnEvent(const core::Event& event);
  void StopWithMessage(const core::Event& event, ExitCode exit_code);
  void HandleSignal(int signal);
  void HandleStopSignal(int signal);
  void Reload(api::Reloaded done);
  // Returns the settings that have changed, but need a restart.
  absl::StatusOr<std::vector<std::string>> ReloadConfig();
  [[noreturn]] void EndAtOnce(ExitCode exit_code, const char* why);

  // The program was not replaced: opens the API again, on these sockets.
  void RunOn(const Handover& sockets);

  // Stop() calls these in this order.
  void CloseServer();
  void CloseServices();
  void ClosePresence();
  void CloseDriver();
  void CloseQuestions();
  void CloseEvents();
  void CloseMembers();
  void CloseKeeper();

  const Config& config_;
  Settings settings_;
  uv_loop_t loop_;
  std::optional<OwnIdentity> identity_;
  OwnKeys keys_;
  FolderWatch folder_watch_;
  HttpAccessKeeper http_access_;
  std::unique_ptr<IdentityKeeper> keeper_;
  std::unique_ptr<MemberFile> members_;
  std::unique_ptr<AddressKeeper> address_;
  std::unique_ptr<EventKeeper> events_;
  std::unique_ptr<HistoryKeeper> history_;
  // All that agents ask each other for their users.
  struct {
    std::unique_ptr<Questions> questions;
    std::unique_ptr<Inquiries> inquiries;
    std::unique_ptr<KeyService> keys;
  } asking_;
  std::unique_ptr<ServiceKeeper> services_;
  std::unique_ptr<runtime::Driver> driver_;
  std::unique_ptr<SelfReport> report_;
  std::unique_ptr<PresenceKeeper> presence_;
  std::unique_ptr<Handlers> handlers_;
  std::unique_ptr<api::DriverBackend> backend_;
  std::unique_ptr<api::Server> server_;

  Signals signals_;
  JoinLimit join_limit_;

  Handover handover_;  // descriptors to take over
  Restarter restarter_;

  struct End {
    bool has_run = false;     // Start() has succeeded
    bool is_leaving = false;  // because of a signal
    bool has_begun = false;
    ExitCode exit_code = ExitCode::kOk;
    std::string reason;       // for the history
    bool is_goodbye = false;  // left or evicted, not away: remove the record from the datastore
    bool is_stuck = false;    // a thread hangs in a disk operation
  };
  End end_;
};

// Why this event ends the agent, as an error of three lines (common/start_failure.h).
absl::Status StopReason(const core::Event& event);

}  // namespace muster::agent
