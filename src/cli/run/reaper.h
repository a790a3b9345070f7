#pragma once

#include <signal.h>
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "src/base/time.h"

// The reaper is the process between `muster run` and its command. It adopts the application's
// orphans, and stops them. As a separate process, it survives a SIGKILL of `muster run`, and never
// adopts the orphans of a health check. The two exchange the structs below over a socket pair.

namespace muster::cli {

struct Application {
  std::vector<std::string> command;
  sigset_t blocked = {};  // the command's initial signal mask
  uint16_t port = 0;
  bool is_socket_activated = false;  // the command inherits a socket with that port
  int stop_signal = SIGTERM;         // after a crash of the command or of `muster run`
  Duration stop_timeout = {};        // for the processes that outlive the command
  std::string notify_socket = {};    // $NOTIFY_SOCKET; empty: inherited
  std::function<void(const std::string& line)> print = [](const std::string&) {};
};

// Only the first of kStop, kStopFromTerminal and kStopAfterCrash has an effect. Closing the socket
// is equivalent to kStop.
struct ReaperRequest {
  enum Kind : int32_t {
    kForward,
    kStop,
    kStopFromTerminal,
    kStopAfterCrash,
    kDetach,  // exit, and leave the remaining processes running
  };
  Kind kind = kForward;
  int32_t signal = 0;
};

// The reaper exits, and thereby closes the socket, when the application has stopped.
struct ReaperReport {
  enum Kind : int32_t {
    kStartFailed,  // `value` is the errno
    kSupervising,  // `value` is the command's process id, or that of its replacement
    kExited,       // `value` is its wait status; the reaper expects a stop request or kDetach
  };
  Kind kind = kStartFailed;
  int32_t value = 0;
};

// Starts and supervises the application. Call it in a new child of `supervisor`, with all signals
// blocked. They stay blocked, so that a signal to the whole group or cgroup spares the reaper.
[[noreturn]] void RunReaper(const Application& application, pid_t supervisor, int channel);

}  // namespace muster::cli
