#pragma once

#include <signal.h>
#include <sys/types.h>
#include <uv.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "src/runtime/loop/handle.h"
#include "src/runtime/programs/lifeline.h"

namespace muster::cli {

// The program that `muster run` runs. It has the standard streams of this process, and stays in its
// process group, so that a terminal treats both as one. If this process ends, even by SIGKILL, the
// program gets SIGTERM, or its stop signal.
class ChildProgram {
 public:
  struct End {
    int exit_code = 0;   // as in a shell: 128 + N after signal N
    std::string reason;  // "exit code 3", "signal 9 (SIGKILL)"
  };

  explicit ChildProgram(int stop_signal = SIGTERM) : stop_signal_(stop_signal) {}

  // Looks for the command as a shell does. `blocked`: the signals that the program begins with as
  // blocked. `ended` runs on the loop. Returns 0, or the system's error number; then the program
  // does not run, and `ended` is never called.
  int Start(uv_loop_t* loop, const std::vector<std::string>& command, const sigset_t& blocked,
            std::function<void(const End& end)> ended);

  // Before Start(): the program's $NOTIFY_SOCKET.
  void set_notify_socket(std::string name) { notify_socket_ = std::move(name); }

  pid_t id() const { return process_; }
  bool has_started() const { return process_ != 0; }
  bool is_running() const { return is_running_; }
  // Whether a key such as Ctrl-C on the terminal reaches the program, too.
  bool SharesTerminal() const;
  // Does nothing after its end.
  void Signal(int number) const;

 private:
  int Spawn(const std::vector<std::string>& command, const sigset_t& blocked);
  void HandleChange();

  const int stop_signal_;
  runtime::Lifeline lifeline_;
  std::string notify_socket_;
  pid_t process_ = 0;
  bool is_running_ = false;
  runtime::Handle<uv_signal_t> change_;  // SIGCHLD
  std::function<void(const End& end)> ended_;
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
  // Signals that come later have no effect.
  void Close();

 private:
  void Read();

  std::function<void(const Signal& signal)> on_signal_;
  int fd_ = -1;
  sigset_t before_{};
  runtime::Handle<uv_poll_t> poll_;
};

}  // namespace muster::cli
