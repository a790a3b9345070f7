#pragma once

#include <string>
#include <vector>

#include "src/cli/command_line.h"
#include "src/cli/common/command.h"
#include "src/cli/common/failure.h"

namespace muster::cli {

// Command lines in remedies. They must work as typed, and hold no secret: errors end up in logs.

// The words as a line for a shell.
std::string AsTyped(const std::vector<std::string>& words);

// Whether the word is a URL that can have a password.
bool IsSecretUrl(const std::string& word);

// How to repeat `command` as root. `sources` are those that it was read from.
Sudo SudoFor(const CommandDef& command, const std::vector<OptionDef>& globals,
             const Sources& sources);

}  // namespace muster::cli
