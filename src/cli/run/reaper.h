#pragma once

#include <signal.h>
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "src/base/time.h"

// The reaper is the process between `muster run` and its command. It adopts and stops the
// application's orphans. As a separate process, it survives a SIGKILL of `muster run`, and never
// adopts the orphans of a health check. `muster run` and the reaper exchange ReaperRequest and
// ReaperReport messages over a socket pair.

namespace muster::cli {

// The command that the reaper runs, and the settings for stopping it.
struct Application {
  std::vector<std::string> command;
  sigset_t blocked = {};  // the command's initial signal mask
  uint16_t port = 0;
  bool is_socket_activated = false;  // the command inherits a socket that is bound to `port`
  int stop_signal = SIGTERM;         // sent if the command or `muster run` crashes
  Duration stop_timeout = {};        // how long other processes may outlive the command
  std::string notify_socket = {};    // the command's $NOTIFY_SOCKET; inherited if empty
  std::function<void(const std::string& line)> print = [](const std::string&) {};
};

// A message from `muster run` to the reaper. Only the first of kStop, kStopFromTerminal and
// kStopAfterCrash has an effect. Closing the socket is equivalent to kStop.
struct ReaperRequest {
  enum Kind : int32_t {
    kForward,
    kStop,
    kStopFromTerminal,
    kStopAfterCrash,
    kDetach,  // the reaper exits, and leaves the application's remaining processes running
  };
  Kind kind = kForward;
  int32_t signal = 0;
};

// A message from the reaper to `muster run`. When the application has stopped, the reaper exits and
// thereby closes the socket.
struct ReaperReport {
  enum Kind : int32_t {
    kStartFailed,  // `value` is the errno
    kSupervising,  // `value` is the command's process id, or that of its replacement
    kExited,       // `value` is the command's wait status; reply with a stop request or kDetach
  };
  Kind kind = kStartFailed;
  int32_t value = 0;
};

// Starts and supervises the application. Call it in a new child of `supervisor`, with all signals
// blocked. They stay blocked, so that a signal to the whole group or cgroup spares the reaper.
[[noreturn]] void RunReaper(const Application& application, pid_t supervisor, int channel);

}  // namespace muster::cli
