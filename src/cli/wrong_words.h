#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// Suggests a correction for a command line that the parser has rejected. If `args` uses the syntax
// of Serf, Consul, systemctl, kubectl or docker, returns a failure that suggests the equivalent
// Muster command line. `accepts` must report whether a line would parse; if the equivalent would
// not, the failure suggests the command's --help instead. No command is run.
std::optional<Failure> CorrectWrongWords(
    const std::vector<std::string>& args, const std::vector<CommandDef>& commands,
    const std::vector<OptionDef>& globals,
    const std::function<bool(const std::vector<std::string>& line)>& accepts);

}  // namespace muster::cli
