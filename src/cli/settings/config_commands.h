#pragma once

#include "src/agent/common/config.h"
#include "src/agent/common/host_facts.h"
#include "src/cli/common/command.h"
#include "src/cli/common/output.h"
#include "src/cli/settings/agent_options.h"

// `muster config check` and `muster config show`. They need no agent.

namespace muster::cli {

// Prints all that would stop an agent with these options.
ExitCode RunConfigCheck(Output& output, const SettingsOptions& options,
                        const agent::HostFacts& host);

// Prints the options with their defaults, as a config file.
ExitCode RunConfigShow(Output& output, const SettingsOptions& options,
                       const agent::HostFacts& host);

CommandDef ConfigCheckCommand();
CommandDef ConfigShowCommand();

}  // namespace muster::cli
