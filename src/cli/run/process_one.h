#pragma once

#include <sys/types.h>

namespace muster::cli {

// If this process is PID 1, as in a container, forks and returns only in the child. The parent acts
// as init: it reaps orphans, forwards signals, and exits with the child's exit code. This is needed
// because PID 1 inherits all orphans and does not receive unhandled signals. Call it before
// starting any thread.
void LeaveProcessOne();

// Sets $LISTEN_PID and $WATCHDOG_PID to the id of this process if their value is `parent`. Call it
// in the child after a fork, because systemd's activated sockets and watchdog apply only to the
// process that these variables name.
void TakeOverFromParent(pid_t parent);

}  // namespace muster::cli
