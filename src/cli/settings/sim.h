#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/agent/common/config.h"
#include "src/agent/start/settings.h"
#include "src/base/time.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"
#include "src/cli/settings/agent_options.h"

// `muster sim` and `muster explain`. They use the simulator, and need no agent.

namespace muster::cli {

struct SimOptions {
  std::optional<int64_t> members = {};
  std::string loss = {};  // "5%"; texts are as typed, empty: not given
  std::optional<int64_t> slow = {};
  std::optional<int64_t> crash = {};
  std::string profile = {};
  std::string tolerance = {};
  std::string period = {};
  std::optional<Duration> latency = {};
  std::optional<Duration> duration = {};
  std::optional<int64_t> seed = {};
  std::string scenario = {};  // path, can be relative
  std::string report = {};    // path, can be relative
};

ExitCode RunSim(Output& output, const SimOptions& options, const ProgressLine& progress);

// Uses the settings that an agent with this `config` would have.
ExitCode RunExplain(Output& output, const agent::Config& config, const ExplainOptions& options);

// The median one-way latency to assume for a profile.
Duration LatencyOf(core::Profile profile);

// The value of --loss in parts per million; 0 if it is empty.
Result<uint32_t> LossOf(const std::string& loss);

CommandDef SimCommand();
CommandDef ExplainCommand();

}  // namespace muster::cli
