#pragma once

#include <optional>

#include "src/cli/common/command_context.h"

namespace muster::cli {

// Process::RunShell. The command gets a process group of its own, so that all its parts can be
// ended. If a signal ends this process, the group gets it first, and has a second to end.
std::optional<int> RunShellCommand(const ShellCommand& command);

}  // namespace muster::cli
