#pragma once

#include <string>
#include <vector>

#include "src/cli/common/command.h"

namespace muster::cli {

// What a word of the command line can become. It has no quotes, and no control characters.
struct Suggestion {
  std::string word;
  std::string description;  // can be empty
};

struct Suggestions {
  std::vector<Suggestion> found;
  bool takes_file = true;  // if nothing is found, the shell may offer the names of files
};

// What the last of `words` can become. The words are a command line without the program's name.
Suggestions Suggest(const std::vector<std::string>& words, const Peek& peek);

}  // namespace muster::cli
