#pragma once

#include <signal.h>
#include <sys/types.h>
#include <uv.h>

#include <functional>
#include <optional>
#include <string>

#include "src/cli/run/reaper.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::cli {

// The application that `muster run` runs, below a reaper process. It has the standard streams of
// this process, and stays in its process group, so that a terminal treats both as one. If this
// process ends, even by SIGKILL, the reaper stops the application.
class ChildProgram {
 public:
  struct End {
    int exit_code = 0;   // as in a shell: 128 + N after signal N
    std::string reason;  // "exit code 3", "signal 9 (SIGKILL)"
  };
  struct Hooks {
    // The command has exited. The hook must request a stop of the other processes, or kDetach.
    std::function<void(const End& end)> exited;
    // Follows `exited`, when no process is supervised any more.
    std::function<void(const End& end)> finished;
    // See ReaperReport::kSignalled.
    std::function<void(int signal)> signalled;
  };

  // Looks for the command as a shell does. The hooks run on the loop. Returns 0, or the system's
  // error number; then the program does not run, and no hook is called.
  int Start(uv_loop_t* loop, const Application& application, Hooks hooks);

  pid_t id() const { return process_; }
  bool has_started() const { return reaper_ != 0; }
  // True until `finished` is called.
  bool is_running() const { return channel_ >= 0; }
  // Whether a key such as Ctrl-C on the terminal reaches the program, too.
  bool SharesTerminal() const;
  // Does nothing after its end.
  void Request(ReaperRequest::Kind kind, int signal = 0) const;

 private:
  void ReadReports();
  // A paused reaper would neither report the command's exit nor stop the application.
  void ResumeReaper() const;
  // Returns the wait status of the reaper.
  int CloseChannel();

  Hooks hooks_;
  std::function<void(const std::string& line)> print_;
  pid_t reaper_ = 0;
  pid_t process_ = 0;
  std::optional<End> end_;
  int channel_ = -1;
  std::optional<runtime::Timer> watch_;
  runtime::Handle<uv_poll_t> poll_;
};

// The signals that `muster run` passes on, read on the loop.
class SignalInbox {
 public:
  struct Signal {
    int number = 0;
    // A key such as Ctrl-C. The terminal sends it to all programs in the foreground.
    bool is_key = false;
    bool is_resize = false;  // SIGWINCH from the terminal
  };

  // Blocks the signals from now on. Returns 0, or the system's error number.
  int Start(uv_loop_t* loop, std::function<void(const Signal& signal)> on_signal);
  // The signals that this process blocked before.
  const sigset_t& blocked_before() const { return before_; }
  // Delivers the pending signals now, instead of in the next turn of the loop.
  void Read();
  // Signals that come later have no effect.
  void Close();

 private:
  std::function<void(const Signal& signal)> on_signal_;
  int fd_ = -1;
  sigset_t before_{};
  runtime::Handle<uv_poll_t> poll_;
};

}  // namespace muster::cli
