#pragma once

#include <optional>

#include "src/cli/common/command_context.h"

namespace muster::cli {

// Implements Process::RunShell. The command runs in its own session, so that all its processes can
// be terminated. On a terminal it gets only its own process group, because it may need the
// terminal. A signal that would terminate this process is first forwarded to the command, which has
// one second to exit.
std::optional<int> RunShellCommand(const ShellCommand& command);

}  // namespace muster::cli
