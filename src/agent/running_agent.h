#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/agent/current_files.h"
#include "src/agent/datastore/presence_keeper.h"
#include "src/agent/events/cluster_binding.h"
#include "src/agent/events/event_keeper.h"
#include "src/agent/handlers/handlers.h"
#include "src/agent/history/history_keeper.h"
#include "src/agent/listeners.h"
#include "src/agent/reload_record.h"
#include "src/agent/restart/handover.h"
#include "src/agent/restart/lifecycle.h"
#include "src/agent/self_report.h"
#include "src/agent/signals.h"
#include "src/agent/start/settings.h"
#include "src/api/access/tokens.h"
#include "src/api/offer/driver_backend.h"
#include "src/base/check.h"
#include "src/base/exit_code.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/member/member.h"
#include "src/runtime/loop/errands.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Connects a member with the parts that serve this host: history, datastore, listeners, handlers,
// signals. Start() starts them in this order, and Stop() closes them in reverse order. All parts
// live until the loop has ended. Only for this folder.
class RunningAgent : private Lifecycle::Steps {
 public:
  // `handover`: from the previous program of this process, if the agent has restarted itself.
  RunningAgent(const Config& config, Settings settings, member::StartKeys keys,
               api::HttpAccess access, const Handover& handover);

  // If this fails, call Stop() and Run() all the same, to close the handles.
  absl::Status Start();
  // Returns the exit code when everything is closed.
  ExitCode Run();
  // Stops the agent with this exit code. Later calls do nothing.
  void Stop(ExitCode exit_code) { lifecycle_.Stop(exit_code); }
  // The descriptor that holds the lock on the data directory.
  int lock_fd() { return member_.identity().folder.lock_fd(); }

 private:
  absl::Status OpenFolder();
  absl::Status StartMember(TimePoint started);
  void StartHandlers();
  void StartBackend(TimePoint started);
  absl::Status StartPresence();
  absl::Status StartListeners();
  void StartJoinLimit(bool is_extended = false);

  void OnEvent(const core::Event& event);
  void StopWithMessage(const core::Event& event, ExitCode exit_code);
  void HandleSignal(int signal, pid_t sender);
  void Restart(const api::RestartOrder& order, const api::ProgramTried& tried);
  void Reload(api::Reloaded done);
  void TakeFiles(const CurrentFiles& files, api::Reloaded done);
  absl::StatusOr<api::ReloadResult> TakeConfig(const CurrentFiles& files);
  // The names of the changed settings that require a restart.
  std::vector<std::string> PendingChanges(const CurrentFiles& files);
  // Runs the checks of a restart. `wanted` is unset if this program cannot read the new settings.
  using StartChecked = std::function<void(const absl::StatusOr<std::string>& version,
                                          const std::optional<Settings>& wanted)>;
  void CheckNextStart(Trial* trial, const StartChecked& done);
  bool is_encrypting() { return member_.own_keys().state().mode != "off"; }

  // ---- file_examination.cc ----
  struct ExaminedFiles;
  void Examine(api::Dns::Examined done);
  void ExamineFiles();
  ReloadRecord::Present CompareFiles(const ExaminedFiles& files);

  // ---- Lifecycle::Steps ----
  void TryProgram(Lifecycle::Tried done) override;
  void SaveIdentity(std::function<void(const absl::Status&)> saved) override;
  void HandOverApi(Lifecycle::Then then) override;
  bool ChangesCluster() override;
  bool LeaveOldCluster() override { return backend_->Leave().ok(); }
  void SaveAll(std::function<void(bool is_saved)> then) override;
  void ReplaceProgram() override;
  absl::Status ReopenApi() override;
  bool is_member_leaving() const override {
    return member_.leave().has_begun() || node().own_state().is_leaving;
  }
  void Leave(int signal) override;
  void BeginStop(bool was_leaving) override;
  void Close() override;
  void ExitAtOnce(ExitCode exit_code) override {
    Exit(exit_code, "immediately, without leaving the cluster");
  }

  absl::Status TryNewAddresses(const Settings& wanted);
  void ClosePresence();
  // `is_store_closed` false: the datastore hangs in a disk operation.
  void CloseMember(bool is_store_closed);
  [[noreturn]] void Exit(ExitCode exit_code, const char* why);
  const core::Node& node() const { return member_.driver().node(); }

  struct Loop : uv_loop_t {
    Loop() : uv_loop_t{} { MUSTER_CHECK(uv_loop_init(this) == 0); }
    ~Loop() {
      uv_run(this, UV_RUN_DEFAULT);  // frees the handles that the parts have closed at their end
      MUSTER_CHECK(uv_loop_close(this) == 0);
    }
  };

  const Config& config_;
  Settings settings_;
  Loop loop_;
  const bool is_restart_;
  Program program_;  // of a restart
  Trial trial_;
  api::ClusterData cluster_data_ = api::ClusterData::kInfer;  // of a restart
  std::string next_cluster_;                                  // of a restart
  runtime::Errands disk_;  // reads the files of the settings again
  member::Member member_;
  ReloadRecord reloads_;
  Config applied_ = config_;  // by the start or the last reload
  store::DatastoreUrl first_datastore_;
  // Concurrent requests of `muster doctor` share one examination of the files.
  std::vector<std::function<void(const ReloadRecord::Present&)>> examiners_;
  Trial retrial_;  // shows whether a rejected restart would still fail
  std::unique_ptr<EventKeeper> events_;
  std::unique_ptr<ClusterBinding> binding_;
  std::unique_ptr<HistoryKeeper> history_;
  std::unique_ptr<SelfReport> report_;
  std::unique_ptr<PresenceKeeper> presence_;
  std::unique_ptr<api::DriverBackend> backend_;
  Listeners listeners_;
  std::unique_ptr<Handlers> handlers_;
  Signals signals_;
  Lifecycle lifecycle_{this};
  runtime::Timer join_limit_{&loop_};  // --join-timeout
  bool has_run_ = false;               // Start() has succeeded
  std::string stop_reason_;            // for the history
};

}  // namespace muster::agent
