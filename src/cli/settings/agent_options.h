#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/common/config.h"
#include "src/base/time.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"
#include "src/member/common/host_facts.h"

// `muster agent`, and `muster config check` and `muster config show`, which need no agent.

namespace muster::cli {

struct ExplainOptions {
  std::optional<int64_t> members = {};
  std::string loss = {};
  std::optional<Duration> latency = {};
};

// What the commands have that take the flags of the agent, and read its config file.
struct SettingsOptions {
  agent::Config agent;
  std::string file = {};  // of `config check`
  // `config check` gets the mistakes of the file here. They stop all other commands.
  std::optional<std::vector<Failure>> problems = {};
  bool is_file_unread = false;                  // it cannot be read, or is not TOML
  std::vector<std::string> unread_tables = {};  // as in ConfigFile
  bool origin = false;                          // `config show --origin`
  ExplainOptions explain = {};
};

// The flags of the agent, after some others. They write into `config`, which must outlive them.
std::vector<OptionDef> AgentDefs(agent::Config* config, std::vector<OptionDef> others = {});

// Prints all that would stop an agent with these options.
ExitCode RunConfigCheck(Output& output, const SettingsOptions& options,
                        const member::HostFacts& host);

// Prints the options with their defaults, as a config file.
ExitCode RunConfigShow(Output& output, const SettingsOptions& options,
                       const member::HostFacts& host);

CommandDef AgentCommand();
CommandDef ConfigCheckCommand();
CommandDef ConfigShowCommand();

}  // namespace muster::cli
