#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/agent/common/config.h"
#include "src/agent/start/settings.h"

namespace muster::agent {

// Each function in this file returns at most member::kProblemsMax warnings, plus a count of the
// omitted warnings.

// Returns a warning for each setting that is valid but cannot have any effect. `settings` must be
// the result of ResolveSettings() for `config`.
std::vector<std::string> FindIneffectiveSettings(const Config& config, const Settings& settings);

// Formats a warning for each configured command that cannot run, as found by FindBrokenPrograms().
std::vector<std::string> WarnOfBrokenPrograms(const std::vector<absl::Status>& broken);

}  // namespace muster::agent
