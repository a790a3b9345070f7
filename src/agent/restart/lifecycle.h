#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/exit_code.h"

namespace muster::agent {

// Decides how a run of the agent ends: by a restart, a leave or a stop. A signal or a leave can
// come at any step of a restart (README.md). The step then ends, but the program is not replaced.
class Lifecycle {
 public:
  // It never goes back, except from a restart that has failed.
  enum class State : uint8_t { kRunning, kRestarting, kLeaving, kStopping };

  // Gets the version of the installed program, or why the present one runs on.
  using Tried = std::function<void(const absl::StatusOr<std::string>& version)>;
  using Then = std::function<void()>;

  // What the agent does for it. Callbacks may run within the call.
  class Steps {
   public:
    virtual ~Steps() = default;

    // ---- A restart, in this order ----
    virtual void TryProgram(Tried tried) = 0;
    virtual void SaveIdentity(std::function<void(const absl::Status&)> saved) = 0;
    // Closes the API, but keeps its sockets.
    virtual void HandOverApi(Then then) = 0;
    // Whether the new program has another cluster. Then LeaveOldCluster() follows.
    virtual bool ChangesCluster() = 0;
    // False: no leave has begun.
    virtual bool LeaveOldCluster() = 0;
    // False: the disk hangs.
    virtual void SaveAll(std::function<void(bool is_saved)> then) = 0;
    // Returns only if it fails.
    virtual void ReplaceProgram() = 0;
    virtual absl::Status ReopenApi() = 0;

    // ---- The end ----
    // Whoever has begun it: a signal, a restart, or a caller of the API.
    virtual bool is_member_leaving() const = 0;
    virtual void Leave(int signal) = 0;
    // Ends a TryProgram() without its callback. `was_leaving`: Leave() was called.
    virtual void BeginStop(bool was_leaving) = 0;
    // Closes all parts. Never while the API is being handed over.
    virtual void Close() = 0;
    virtual void ExitAtOnce(ExitCode exit_code) = 0;
  };

  explicit Lifecycle(Steps* steps) : steps_(*steps) {}

  void Restart(Tried tried);
  // SIGTERM or SIGINT: the first one leaves, the second one does not wait for that.
  void OnSignal(int signal);
  // The member's leave is complete.
  void OnLeft();
  // Later calls do nothing.
  void Stop(ExitCode exit_code);

  State state() const { return state_; }
  ExitCode exit_code() const { return exit_code_; }

 private:
  bool is_ending() const;
  void Decide(absl::StatusOr<std::string> version);
  void LeaveOldCluster();
  void Replace();
  void RunOn();
  void EndRestart();

  Steps& steps_;
  State state_ = State::kRunning;
  ExitCode exit_code_ = ExitCode::kOk;
  bool has_signal_ = false;
  // What a restart has open, also after the state has moved on.
  Tried tried_;                  // its caller waits
  bool is_api_closed_ = false;   // so the API cannot end a leave, and cannot be closed again
  bool leaves_cluster_ = false;  // the member's leave is that of the restart
  bool awaits_leave_ = false;
};

}  // namespace muster::agent
