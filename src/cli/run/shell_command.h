#pragma once

#include <optional>

#include "src/cli/common/command_context.h"

namespace muster::cli {

// Runs `command` with /bin/sh. Returns its exit code, or nullopt if it had to be terminated, or if
// an earlier run that could not be killed is still going on. The command gets its own session, so
// that all its processes can be terminated together. If there is a controlling terminal, it gets
// only its own process group, so that it can still prompt for a password. A signal that would
// terminate this process is first forwarded to the command, which has one second to exit. If the
// output does not fit in memory, the command is terminated before std::bad_alloc reaches the
// caller.
std::optional<int> RunShellCommand(const ShellCommand& command);

}  // namespace muster::cli
