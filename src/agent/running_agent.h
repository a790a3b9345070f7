#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/agent/common/folder_writer.h"
#include "src/agent/dns/dns_keeper.h"
#include "src/agent/events/event_keeper.h"
#include "src/agent/handlers/handlers.h"
#include "src/agent/history/history_keeper.h"
#include "src/agent/http_access_keeper.h"
#include "src/agent/inquiries/inquiries.h"
#include "src/agent/inquiries/questions.h"
#include "src/agent/keys/key_service.h"
#include "src/agent/keys/own_keys.h"
#include "src/agent/own_identity.h"
#include "src/agent/place/address_keeper.h"
#include "src/agent/place/member_file.h"
#include "src/agent/presence_keeper.h"
#include "src/agent/queries/query_hub.h"
#include "src/agent/restart/handover.h"
#include "src/agent/self_report.h"
#include "src/agent/services/service_keeper.h"
#include "src/agent/signals.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"
#include "src/api/offer/driver_backend.h"
#include "src/api/server.h"
#include "src/base/check.h"
#include "src/base/exit_code.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Connects the parts of one agent: data folder, identity, driver, datastore, DNS, API, handlers,
// signals. Start() starts them in this order. Stop() closes them in reverse order: handlers, API,
// DNS, services, datastore, driver. Then it writes what waits for the data folder. All parts live
// until the loop has ended. Only for this folder.
class RunningAgent {
 public:
  // `handover`: from the previous program of this process, if the agent has restarted itself.
  RunningAgent(const Config& config, Settings settings, StartKeys keys, api::HttpAccess access,
               const Handover& handover);

  // If this fails, call Stop() and Run() all the same, to close the handles.
  absl::Status Start();
  // Returns the exit code when everything is closed.
  ExitCode Run();
  // Stops the agent with this exit code. Later calls do nothing.
  void Stop(ExitCode exit_code);

 private:
  absl::Status TakeIdentity();
  absl::StatusOr<runtime::Driver::Config> ConfigureDriver();
  absl::Status StartDriver(TimePoint started);
  void StartHandlers(core::asking::QueryPort* port);
  void StartBackend(TimePoint started);
  absl::Status StartPresence();
  absl::Status StartDns();
  absl::Status StartServer();
  void StartJoinLimit();

  void OnEvent(const core::Event& event);
  void StopWithMessage(const core::Event& event, ExitCode exit_code);
  void HandleSignal(int signal);
  void Reload(api::Reloaded done);
  // Returns the settings that have changed, but need a restart.
  absl::StatusOr<std::vector<std::string>> ReloadConfig();
  [[noreturn]] void EndAtOnce(ExitCode exit_code, const char* why);

  // The steps of POST /v1/restart, in their order (restart/README.md). If one fails, the agent runs
  // on.
  void TryProgram(const api::ProgramTried& tried);
  absl::Status TryNewAddresses();
  void DecideRestart(absl::StatusOr<std::string> version);
  void HandOver();
  void LeaveOldCluster(const std::function<void()>& then);
  void Replace(const api::Server::Sockets& sockets);
  // The program was not replaced, or the agent leaves: opens the API again, on these sockets.
  void RunOn(const Handover& sockets);
  bool is_ending() const {
    return end_.has_begun || end_.is_leaving ||
           (driver_->node().own_state().is_leaving && !restart_.leaves_cluster);
  }

  // Stop() calls these in this order.
  void CloseServer();
  void ClosePresence();
  void CloseFolder();

  struct Loop : uv_loop_t {
    Loop() : uv_loop_t{} { MUSTER_CHECK(uv_loop_init(this) == 0); }
    ~Loop() {
      uv_run(this, UV_RUN_DEFAULT);  // frees the handles that the parts have closed at their end
      MUSTER_CHECK(uv_loop_close(this) == 0);
    }
  };
  struct Restart {
    enum class Step : uint8_t { kNone, kPreparing, kHandingOver };
    Step step = Step::kNone;
    api::ProgramTried tried;
    Program program;
    Trial trial;
    bool leaves_cluster = false;  // because the new program has another one
    std::function<void()> after_leave;
    // The server is closing, or has closed.
    bool is_handing_over() const { return step == Step::kHandingOver; }
  };

  const Config& config_;
  Settings settings_;
  Loop loop_;
  Handover handover_;  // descriptors to take over
  Restart restart_;
  std::optional<OwnIdentity> identity_;
  OwnKeys keys_;
  FolderWriter folder_;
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
    std::unique_ptr<QueryHub> queries;
  } asking_;
  std::unique_ptr<ServiceKeeper> services_;
  std::unique_ptr<runtime::Driver> driver_;
  std::unique_ptr<SelfReport> report_;
  std::unique_ptr<PresenceKeeper> presence_;
  std::unique_ptr<api::DriverBackend> backend_;
  std::unique_ptr<DnsKeeper> dns_;  // null: off
  std::unique_ptr<api::Server> server_;
  std::unique_ptr<Handlers> handlers_;

  Signals signals_;

  struct End {
    explicit End(uv_loop_t* loop) : join_limit(loop) {}
    runtime::Timer join_limit;  // --join-timeout
    bool has_run = false;       // Start() has succeeded
    bool is_leaving = false;    // because of a signal
    bool has_begun = false;
    ExitCode exit_code = ExitCode::kOk;
    std::string reason;       // for the history
    bool is_goodbye = false;  // left or evicted, not away: remove the record from the datastore
    bool is_stuck = false;    // the datastore hangs in a disk operation
  };
  End end_{&loop_};
};

// Why this event ends the agent, as an error of three lines (common/start_failure.h).
absl::Status StopReason(const core::Event& event);

}  // namespace muster::agent
