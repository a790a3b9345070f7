#pragma once

#include <sys/types.h>

namespace muster::cli {

// Process 1 of a container inherits all orphans, and the kernel drops the signals that it does not
// handle. If this process is that one, it stays here: it collects orphans, passes on signals, and
// ends with the exit code of a new child. Only the child returns. Call it before there is a thread.
void LeaveProcessOne();

// systemd names the process that may use its sockets and its watchdog. Call this in a child of that
// process, so that the child may.
void TakeOverFromParent(pid_t parent);

}  // namespace muster::cli
