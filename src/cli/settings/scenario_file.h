#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/failure.h"
#include "src/sim/run/plan.h"

namespace muster::cli {

// Reads "5%" or "0.5%" as parts per million. False for other text, and above 100 %.
bool ParsePercent(std::string_view text, uint32_t* ppm);

// What both the flags of `muster sim` and a scenario file can set.
struct SimSettings {
  std::optional<int64_t> members = {};
  std::optional<int64_t> seed = {};
  std::optional<Duration> duration = {};
  std::optional<Duration> latency = {};
  std::string loss = {};  // "5%"; this and the next three: as typed; empty: not given
  std::string profile = {};
  std::string tolerance = {};
  std::string period = {};
};

// A file for `muster sim --scenario`: settings and events.
struct ScenarioFile : SimSettings {
  std::vector<sim::Action> actions = {};  // in the order of their times
};

// Reads TOML text. `flags` override its settings, also where the events are checked. All errors are
// kUsage, and name `path` and the line.
Result<ScenarioFile> ParseScenario(std::string_view text, const std::string& path,
                                   const SimSettings& flags);

}  // namespace muster::cli
