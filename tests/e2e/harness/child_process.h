#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "tests/testing/deadline.h"

namespace muster::e2e {

// A program to start. It does not get the caller's environment, but PATH, HOME=/nonexistent,
// TZ=UTC, LC_ALL=C, and `environment`.
struct ProcessOptions {
  std::vector<std::string> argv;  // argv[0] is the path of the program
  std::vector<std::pair<std::string, std::string>> environment;
  std::string stdout_path;  // appended to; empty: /dev/null
  std::string stderr_path;  // appended to; empty: /dev/null
  int stdout_fd = -1;       // instead of stdout_path
  int stderr_fd = -1;
};

// One child process. The destructor kills and reaps it. If the test crashes, the kernel kills the
// child. Start it from the main thread: the kernel kills it when the starting thread ends.
class Process {
 public:
  // Errors name the program and the cause.
  static absl::StatusOr<Process> Start(const ProcessOptions& options);

  Process() = default;
  Process(Process&& other) noexcept { *this = std::move(other); }
  Process& operator=(Process&& other) noexcept;
  ~Process() { Kill(); }

  pid_t pid() const { return pid_; }
  bool running();  // reaps the process if it has ended
  // Sends a signal. Does nothing if the process has ended.
  void Signal(int signal_number);
  // Kills and reaps the process, even if it is stopped. Does nothing if it has ended.
  void Kill();
  // The exit code (128 + n after signal n), or nothing if the process still runs after `budget`.
  std::optional<int> WaitExit(Duration budget = kTestDeadline);

  // How many processes have crashed so far: they ended with a signal such as SIGABRT, or wrote a
  // crash report or a sanitizer report to stderr. Test programs fail if this is not zero.
  static int CrashCount();

 private:
  void NoteExit(int wait_status);

  pid_t pid_ = -1;
  std::string stderr_path_;  // empty unless it is a regular file
  off_t stderr_begin_ = 0;   // its size when the process started
  std::optional<int> exit_code_;
};

// The output of a finished command.
struct CommandResult {
  int exit_code = -1;  // 128 + n after signal n
  bool timed_out = false;
  std::string out;
  std::string err;
  Duration elapsed;
};

// Runs a command until it ends. Kills it after `budget`.
CommandResult RunCommand(ProcessOptions options, Duration budget = kTestDeadline);

}  // namespace muster::e2e
