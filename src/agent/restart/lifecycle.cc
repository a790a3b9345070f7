#include "src/agent/restart/lifecycle.h"

#include <glog/logging.h>

#include <utility>

#include "src/agent/common/error_codes.h"
#include "src/agent/common/print_failure.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/runtime/event_log.h"

namespace muster::agent {

bool Lifecycle::is_ending() const {
  return state_ >= State::kLeaving || (steps_.is_member_leaving() && !leaves_cluster_);
}

// ---- A restart ----

void Lifecycle::Restart(Tried tried) {
  if (tried_ != nullptr || is_api_closed_) {
    return tried(Error(errors::kRestartUnderWay, "a restart is already in progress"));
  }
  tried_ = std::move(tried);
  if (is_ending()) return Decide(std::string());
  state_ = State::kRestarting;
  steps_.TryProgram([this](const absl::StatusOr<std::string>& version) {
    if (!version.ok()) return Decide(version);
    // The new process needs the saved epoch and peers, or else it may fail to rejoin.
    steps_.SaveIdentity([this, version](const absl::Status& saved) {
      if (saved.ok()) return Decide(version);
      Decide(Error::Of(saved).WithKind(errors::Kind::kFailedPrecondition));
    });
  });
}

void Lifecycle::Decide(absl::StatusOr<std::string> version) {
  if (is_ending()) version = Error(errors::kAgentLeaving, "this agent is leaving");
  is_api_closed_ = version.ok();
  if (!version.ok()) EndRestart();
  std::exchange(tried_, nullptr)(version);
  if (version.ok()) return steps_.HandOverApi([this] { LeaveOldCluster(); });
  LOG(WARNING) << runtime::DetailLine("restart.refused", ToStd(version.status().message()));
}

// After a change of cluster, the agent ignores its current peers. It leaves first, so that they do
// not declare it failed.
void Lifecycle::LeaveOldCluster() {
  if (is_ending() || !steps_.ChangesCluster()) return Replace();
  leaves_cluster_ = awaits_leave_ = true;
  if (!steps_.LeaveOldCluster()) OnLeft();
}

void Lifecycle::Replace() {
  steps_.SaveAll([this](bool is_saved) {
    if (is_ending()) return AbandonRestart();
    // If the disk hangs, execve() would wait for the blocked thread, and probes would time out.
    if (is_saved || leaves_cluster_) {
      steps_.ReplaceProgram();
    } else {
      LOG(ERROR) << runtime::DetailLine(
          "restart.failed",
          "the disk is not responding; run 'muster restart' again when it has recovered");
    }
    AbandonRestart();
  });
}

void Lifecycle::AbandonRestart() {
  // An agent that has already left its cluster cannot keep running.
  if (leaves_cluster_) Stop(state_ == State::kLeaving ? ExitCode::kOk : ExitCode::kError);
  is_api_closed_ = false;
  EndRestart();
  // The reopened API server would not know of a leave that was requested from the previous one.
  if (state_ == State::kRunning && steps_.is_member_leaving()) state_ = State::kLeaving;
  const absl::Status served = steps_.ReopenApi();
  if (state_ == State::kStopping) {
    steps_.Close();
  } else if (!served.ok()) {
    PrintFailure(served);
    Stop(ExitCode::kError);
  }
}

void Lifecycle::EndRestart() {
  if (state_ == State::kRestarting) state_ = State::kRunning;
}

// ---- The end ----

void Lifecycle::OnSignal(int signal) {
  if (std::exchange(has_signal_, true)) return steps_.ExitAtOnce(ExitCode::kInterrupted);
  if (state_ >= State::kLeaving) return;
  state_ = State::kLeaving;
  steps_.Leave(signal);
}

void Lifecycle::OnLeft() {
  if (std::exchange(awaits_leave_, false)) return Replace();
  // If the API asked for the leave, the server first answers, and then calls Stop().
  if (state_ == State::kLeaving || is_api_closed_) Stop(ExitCode::kOk);
}

void Lifecycle::Stop(ExitCode exit_code) {
  if (state_ == State::kStopping) return;
  const bool was_leaving = std::exchange(state_, State::kStopping) == State::kLeaving;
  exit_code_ = exit_code;
  steps_.BeginStop(was_leaving);
  // During a restart, AbandonRestart() calls Close() instead.
  if (!is_api_closed_) steps_.Close();
}

}  // namespace muster::agent
