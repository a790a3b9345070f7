#pragma once

#include <signal.h>
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "src/base/time.h"

// The reaper is a child process of `muster run`, and the parent of the supervised command. It
// adopts and stops the application's orphaned processes. It is a separate process so that it
// survives a SIGKILL of `muster run`, and never adopts the orphans of a health check. `muster run`
// and the reaper exchange ReaperRequest and ReaperReport messages over a socket pair.

namespace muster::cli {

// The command that the reaper runs, and the settings for stopping it.
struct Application {
  std::vector<std::string> command;
  sigset_t blocked = {};  // the command's initial signal mask
  uint16_t port = 0;
  bool is_socket_activated = false;  // the command inherits a socket that is bound to `port`
  // The signal that stops the application if `muster run` or the reaper process dies.
  int stop_signal = SIGTERM;
  // How long the application's other processes may run after the command has exited, before they
  // get SIGKILL.
  Duration stop_timeout = {};
  Duration crash_timeout = {};     // replaces `stop_timeout` if nobody requested the stop
  std::string notify_socket = {};  // the command's $NOTIFY_SOCKET; inherited if empty
  std::function<void(const std::string& line)> print = [](const std::string&) {};
};

// A message from `muster run` to the reaper, its child process that supervises the application.
// Once a stop has begun, further stop requests are ignored. Closing the socket is equivalent to
// kStop.
struct ReaperRequest {
  enum Kind : int32_t {
    kForward,           // pass `signal` on to the application
    kReceived,          // `muster run` has received `signal` itself
    kRelay,             // the reply to ReaperReport::kSignalled
    kStop,              // stop the application with `signal`
    kStopFromTerminal,  // like kStop, but the terminal has already signalled the process group
    kStopAfterCrash,    // the command has failed; stop the processes that it left behind
    kDetach,            // exit, and leave the application's remaining processes running
  };
  Kind kind = kForward;
  int32_t signal = 0;
};

// A message from the reaper to `muster run`. When the application has stopped, the reaper exits and
// thereby closes the socket.
struct ReaperReport {
  enum Kind : int32_t {
    kStartFailed,  // the command could not be started; `value` is the errno
    // `value` is the id of the supervised process. That is the command at first. If the command is
    // a wrapper script and a forwarded signal kills it, the server that it started takes its place.
    kSupervising,
    // The command has exited, and `value` is its wait status. `muster run` must reply with a stop
    // request or with ReaperRequest::kDetach.
    kExited,
    // The reaper has received signal `value`. `muster run` must send kReceived for the signals that
    // it has received so far, and then reply with kRelay.
    kSignalled,
  };
  Kind kind = kStartFailed;
  int32_t value = 0;
};

// Starts and supervises the application. `supervisor` is the `muster run` process, and `channel` is
// the socket connected to it. Call this in a new child of `supervisor`, with all signals blocked.
// The signals stay blocked, so that a signal to the process group or cgroup does not end the
// reaper. It forwards a signal that was sent to it alone.
[[noreturn]] void RunReaper(const Application& application, pid_t supervisor, int channel);

}  // namespace muster::cli
