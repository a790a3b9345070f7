#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bench/gauntlet/runner.h"

namespace muster::gauntlet {

// The bits of core::ablated_mechanisms for these names (src/core/common/ablation.h). Returns false
// and sets `*unknown` if a name is unknown.
bool MechanismBits(const std::vector<std::string>& names, uint32_t* bits, std::string* unknown);

// The scenarios that show the effect of a mechanism.
std::vector<std::string> AblationScenarios();

// Runs the short form of `scenarios` with all mechanisms on, with each one off, and with Lifeguard.
// Returns a table for each scenario: one row for each variant, one column for each figure. `muster`
// is the profile.
std::string RunAblation(const std::vector<Scenario>& scenarios, Mode muster,
                        const RunOptions& options);

}  // namespace muster::gauntlet
