#pragma once

#include <string>

#include "src/cli/common/command.h"
#include "src/cli/common/command_context.h"

namespace muster::cli {

// The options of `muster send NAME - --lines`.
struct SendLinesOptions {
  std::string name;
  std::string key;       // the value of --key, which is set on every event; may be empty
  bool is_text = false;  // strip a byte order mark, and accept CRLF line endings
};

// Sends each line of standard input as an event, in order and as soon as it has been read. Prints
// the event ids.
Outcome SendLines(Context& context, const SendLinesOptions& order);

}  // namespace muster::cli
