#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/common/config.h"
#include "src/base/time.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

CommandDef AgentCommand();

// The options that `sim` and `explain` share with each other or with `agent`.
inline constexpr char kProfileHelp[] =
    "timing for one rack (local), one site (lan, default) or several sites (wan)";
inline constexpr char kToleranceHelp[] =
    "how long a member can be silent and still count as alive; default: 1s, 4s or 12s, by profile";
inline constexpr char kLossHelp[] = "share of packets that get lost, for example 5%; default: 0%";
inline constexpr char kLatencyHelp[] =
    "median latency, one way; the slowest 1% of the packets take at least ten times as long; "
    "default: 50us, 250us or 20ms, by profile";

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
  bool origin = false;  // `config show --origin`
  ExplainOptions explain = {};
};

// The flags of the agent, after some others. They write into `config`, which must outlive them.
std::vector<OptionDef> AgentDefs(agent::Config* config, std::vector<OptionDef> others = {});

}  // namespace muster::cli
