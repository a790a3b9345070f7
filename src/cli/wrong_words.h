#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// For arguments that the parser has refused. If they have words of Serf, Consul, systemctl, kubectl
// or docker, the result is a failure whose remedy is the command line that was meant. `accepts`
// must agree to that line; else the remedy is the help of its command. Nothing is run.
std::optional<Failure> CorrectWrongWords(
    const std::vector<std::string>& args, const std::vector<CommandDef>& commands,
    const std::vector<OptionDef>& globals,
    const std::function<bool(const std::vector<std::string>& line)>& accepts);

}  // namespace muster::cli
