#pragma once

#include <string>
#include <vector>

#include "src/cli/common/command.h"

// What the program says about itself. All but the version is made from the list of commands.

namespace muster::cli {

// `muster --help`
std::string ProgramHelp(const std::vector<CommandDef>& commands,
                        const std::vector<OptionDef>& globals);
// `muster GROUP --help`
std::string GroupHelp(const std::string& group, const std::vector<CommandDef>& commands);
// `muster COMMAND --help`
std::string CommandHelp(const CommandDef& command);

// The manual page of a command, for man(1), in section 1.
std::string ManPage(const CommandDef& command, const std::vector<OptionDef>& globals);

CommandDef ManCommand();
CommandDef CompletionCommand();
CommandDef VersionCommand();

}  // namespace muster::cli
