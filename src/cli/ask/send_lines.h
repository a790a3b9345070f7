#pragma once

#include <string>

#include "src/cli/common/command.h"
#include "src/cli/common/command_context.h"

namespace muster::cli {

// `muster send NAME - --lines`.
struct LinesOrder {
  std::string name;
  std::string key;       // of each event; can be empty
  bool is_text = false;  // without a byte order mark, and CRLF ends a line, too
};

// Sends each line of standard input as an event, in order, as soon as it is there. Prints the ids.
Outcome SendLines(Context& context, const LinesOrder& order);

}  // namespace muster::cli
