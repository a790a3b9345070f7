#pragma once

#include <string>
#include <vector>

#include "src/cli/common/command.h"

namespace muster::cli {

// One candidate for shell completion. It is not quoted, and contains no control characters.
struct Suggestion {
  std::string word;
  std::string description;  // may be empty
};

struct Suggestions {
  std::vector<Suggestion> found;
  bool takes_file = true;  // if true and `found` is empty, the shell may complete file names
};

// Returns the completions for the last of `words`, which is a command line without the program
// name. `words` must not be empty.
Suggestions Suggest(const std::vector<std::string>& words, const Peek& peek);

}  // namespace muster::cli
