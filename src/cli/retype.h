#pragma once

#include <string>
#include <vector>

#include "src/cli/command_line.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// These functions build the command lines that error messages suggest. A suggested line must work
// when it is pasted into a shell, and must not contain secrets, because errors end up in logs.

// Joins the words into a command line, with shell quoting where necessary.
std::string ShellCommandLine(const std::vector<std::string>& words);

// Returns whether `word` is a URL that may contain a password.
bool IsSecretUrl(const std::string& word);

// Returns a suggestion for repeating `command` as root. `sources` provides the original arguments
// and environment.
Sudo SudoFor(const CommandDef& command, const std::vector<OptionDef>& globals,
             const Sources& sources);

}  // namespace muster::cli
