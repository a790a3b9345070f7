#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/exit_code.h"

namespace muster::agent {

// The state machine for restarting the agent, leaving the cluster and shutting down. These can
// overlap: if a signal or a leave request arrives during a restart, the current step finishes, but
// the new binary is not executed (see README.md). The agent performs each action through the Steps
// interface, whose implementation must outlive this object.
class Lifecycle {
 public:
  // The state changes only to a later value of this list, except that a failed restart returns to
  // kRunning.
  enum class State : uint8_t { kRunning, kRestarting, kLeaving, kStopping };

  // Receives the version of the installed binary, or the reason why the restart was rejected.
  using Tried = std::function<void(const absl::StatusOr<std::string>& version)>;
  using Then = std::function<void()>;

  // The actions that the agent implements for the state machine. Callbacks may run synchronously.
  class Steps {
   public:
    virtual ~Steps() = default;

    // ---- The steps of a restart, in the order of their calls ----
    virtual void TryProgram(Tried tried) = 0;
    virtual void SaveIdentity(std::function<void(const absl::Status&)> saved) = 0;
    // Stops serving API requests, but keeps the sockets open for the new binary to inherit.
    virtual void HandOverApi(Then then) = 0;
    // Returns whether the restart changes the cluster name. If so, LeaveOldCluster() is called
    // next.
    virtual bool ChangesCluster() = 0;
    // Starts leaving the cluster. Returns false if no leave was started.
    virtual bool LeaveOldCluster() = 0;
    // Writes all state to disk. `is_saved` is false if the disk does not respond.
    virtual void SaveAll(std::function<void(bool is_saved)> then) = 0;
    // Executes the new binary. Returns only if that fails.
    virtual void ReplaceProgram() = 0;
    virtual absl::Status ReopenApi() = 0;

    // ---- Shutdown ----
    // Returns whether a leave has begun, because of a signal, a restart or an API request.
    virtual bool is_member_leaving() const = 0;
    virtual void Leave(int signal) = 0;
    // Begins the shutdown. It must cancel a TryProgram() in progress without running its callback.
    // `was_leaving` is true if the previous state was kLeaving.
    virtual void BeginStop(bool was_leaving) = 0;
    // Closes all components of the agent. It is never called between HandOverApi() and ReopenApi().
    virtual void Close() = 0;
    virtual void ExitAtOnce(ExitCode exit_code) = 0;
  };

  explicit Lifecycle(Steps* steps) : steps_(*steps) {}

  void Restart(Tried tried);
  // Handles SIGTERM or SIGINT. The first signal starts a leave, and the second exits immediately.
  void OnSignal(int signal);
  // Call this when the member has finished leaving.
  void OnLeft();
  // Stops the agent. Only the first call has an effect.
  void Stop(ExitCode exit_code);

  State state() const { return state_; }
  ExitCode exit_code() const { return exit_code_; }

 private:
  bool is_ending() const;
  void Decide(absl::StatusOr<std::string> version);
  void LeaveOldCluster();
  void Replace();
  void AbandonRestart();
  void EndRestart();

  Steps& steps_;
  State state_ = State::kRunning;
  ExitCode exit_code_ = ExitCode::kOk;
  bool has_signal_ = false;
  // The progress of a restart. These fields stay valid after the state has left kRestarting.
  Tried tried_;  // set while the caller of Restart() awaits the result
  // True from just before Steps::HandOverApi() until the restart is abandoned.
  bool is_api_closed_ = false;
  // True if the agent is leaving its cluster because the restart changes the cluster name.
  bool leaves_cluster_ = false;
  bool awaits_leave_ = false;
};

}  // namespace muster::agent
