#pragma once

#include <string>
#include <vector>

#include "src/base/exit_code.h"
#include "src/cli/common/command.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// `muster --help`
std::string ProgramHelp(const std::vector<CommandDef>& commands,
                        const std::vector<OptionDef>& globals);
// `muster GROUP --help`
std::string GroupHelp(const std::string& group, const std::vector<CommandDef>& commands,
                      const std::vector<OptionDef>& globals);
// `muster COMMAND --help`
std::string CommandHelp(const CommandDef& command, const std::vector<OptionDef>& globals);

// The manual page of a command, for man(1), in section 1.
std::string ManPage(const CommandDef& command, const std::vector<OptionDef>& globals);
// The page muster(1), which lists the commands.
std::string ProgramManPage(const std::vector<CommandDef>& commands,
                           const std::vector<OptionDef>& globals);

CommandDef ManCommand();

struct ManOptions {
  std::vector<std::string> command = {};  // "keys list" is two words; empty: the program
  std::string folder = {};                // --to DIR: write all pages
};
// Prints the page of a command, or writes the pages of all commands into a folder.
ExitCode RunMan(Output& output, const ManOptions& options);

}  // namespace muster::cli
