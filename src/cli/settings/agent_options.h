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

// This file declares `muster agent`, `muster config check` and `muster config show`. None of them
// needs a running agent.

namespace muster::cli {

// The flags of `muster explain`, which describe the cluster size and network to assume.
struct ExplainOptions {
  std::optional<int64_t> members = {};
  std::string loss = {};
  std::optional<Duration> latency = {};
};

// The options of the commands that accept the agent's flags and read its config file.
struct SettingsOptions {
  agent::Config agent;
  std::string file = {};  // the file argument of `config check`
  // `muster config check` sets this to a list, which then collects all errors in the config file.
  // Other commands leave it unset, and fail if the config file has an error.
  std::optional<std::vector<Failure>> problems = {};
  bool is_file_unread = false;  // the config file is unreadable, or is not TOML
  // The config tables in which a value could not be read, such as "[[handler]], number 2".
  // `muster config check` suppresses follow-up errors about these tables.
  std::vector<std::string> unread_tables = {};
  bool origin = false;  // `config show --origin`: also print where each value comes from
  ExplainOptions explain = {};
};

// Returns `others` followed by the definitions of the agent's flags. The flags store their values
// in `config`, which must outlive the result.
std::vector<OptionDef> AgentDefs(agent::Config* config, std::vector<OptionDef> others = {});

// Prints every problem that would prevent an agent from starting with these options.
ExitCode RunConfigCheck(Output& output, const SettingsOptions& options,
                        const member::HostFacts& host);

// Implements `muster config show`: prints the agent's settings, including default values, in the
// format of a config file.
ExitCode RunConfigShow(Output& output, const SettingsOptions& options,
                       const member::HostFacts& host);

CommandDef AgentCommand();
CommandDef ConfigCheckCommand();
CommandDef ConfigShowCommand();

}  // namespace muster::cli
