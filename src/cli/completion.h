#pragma once

#include <string>
#include <vector>

#include "src/base/exit_code.h"
#include "src/cli/common/command.h"
#include "src/cli/common/output.h"

namespace muster::cli {

CommandDef CompletionCommand();

struct CompletionOptions {
  std::string shell = {};               // bash, zsh, fish
  std::vector<std::string> words = {};  // the command line so far; empty: print the script
};

// What a word of the command line can become.
struct Suggestion {
  std::string word;
  std::string description;  // can be empty
};

// What the last of `words` can become. The words are a command line without the program's name. If
// there is no suggestion, the shell completes file names.
std::vector<Suggestion> Suggest(const std::vector<std::string>& words, const MemberNames& names);

// Prints the script for a shell. It calls this command again at each completion, so it never gets
// out of date. With words, prints their suggestions as this shell's script expects them.
ExitCode RunCompletion(Output& output, const CompletionOptions& options, const MemberNames& names);

}  // namespace muster::cli
