#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "src/agent/restart/handover.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Runs the installed program once, to see whether it starts with the options of this agent. That
// run checks all settings and exits. It opens no socket, and writes no file.
class Trial {
 public:
  static constexpr uint64_t kLimitMs = 5000;

  // The version of the program, or the reason why it is of no use, with the program's own words.
  using Done = std::function<void(const absl::StatusOr<std::string>& version)>;

  Trial() = default;
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;

  // `done` runs later, on the loop, when another trial can start.
  void Start(uv_loop_t* loop, const Program& program, Done done);
  // Ends a trial that is under way. Its `done` does not run.
  void Cancel();

  // What the program of the last trial takes over, for Handover::Only(). It must not get another
  // socket: an older program would keep it open, and its clients would wait for ever.
  const std::string& taken() const { return taken_; }

  // The lines that a program prints if its settings are good.
  static std::string PassedLines(const std::string& version);

 private:
  static void OnExit(uv_process_t* process, int64_t exit_status, int signal);
  static void OnClosed(uv_handle_t* handle);
  std::string ReadOutput() const;
  void Finish(absl::StatusOr<std::string> result);

  uv_process_t process_;
  std::optional<runtime::Timer> limit_;
  int output_fd_ = -1;
  std::string path_;
  std::string taken_;
  absl::StatusOr<std::string> result_;
  Done done_;
};

}  // namespace muster::agent
