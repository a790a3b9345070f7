#pragma once

#include <functional>
#include <string>

#include "src/cli/common/command_context.h"
#include "src/cli/common/long_poll.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// What --watch shows on a terminal: a summary, and a table below it.
struct WatchScreen {
  std::string summary;
  std::string noun;  // for one row, such as "member"
  size_t rows = 0;
  std::function<std::string(size_t shown)> table = nullptr;  // its header and first rows
  std::string warning = {};                                  // of the agent; can be empty
};

// The text that replaces the previous screen without flicker. If the table does not fit into the
// window, it ends with "... 37 more members". Long lines are cut. The cursor is below it.
std::string RenderScreen(const WatchScreen& screen, const Output& output);

// How long --watch runs: until --timeout, or for ever.
inline Duration WatchLimit(const Context& context) {
  return context.timeout_given ? context.timeout : Duration::Max();
}

// Shows the answer to `path` on the terminal, anew at each change, until the user or --timeout
// stops it.
template <typename T>
ExitCode WatchOnTerminal(Context& context, const std::string& path,
                         const std::function<WatchScreen(const T& answer)>& describe) {
  // SINCE moves on, and the window can have a new size.
  constexpr Duration kRedrawPeriod = Duration::Seconds(1);
  constexpr char kClearScreen[] = "\x1b[H\x1b[2J";  // and moves the cursor to the top left
  LongPoll poll(context, path, WatchLimit(context), kRedrawPeriod);
  context.output.Data(kClearScreen);
  while (context.output.data_written()) {
    Result<api::Response> response = poll.Next();
    const std::string warning = response.ok() ? response->warning : "";
    const auto answer = Read<T>(context, path, std::move(response));
    if (!answer.ok()) return context.output.Fail(answer.failure());
    WatchScreen screen = describe(*answer);
    screen.warning = warning;
    context.output.Data(RenderScreen(screen, context.output));
    poll.Seen(answer->version);
  }
  return ExitCode::kError;
}

}  // namespace muster::cli
