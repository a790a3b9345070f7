#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "src/cli/common/command.h"
#include "src/cli/common/command_context.h"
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

// Shows the answer to `path` on the terminal, anew at each change, until the user or --timeout
// stops it.
template <typename T>
Outcome WatchOnTerminal(Context& context, const std::string& path,
                        const std::function<WatchScreen(const T& answer)>& describe) {
  // SINCE moves on, and the window can have a new size.
  constexpr Duration kRedrawPeriod = Duration::Seconds(1);
  constexpr char kClearScreen[] = "\x1b[H\x1b[2J";  // and moves the cursor to the top left
  LongPoll poll(context, path, context.TimeoutOr(Duration::Max()), kRedrawPeriod);
  context.output.Data(kClearScreen);
  while (context.output.data_written()) {
    Result<api::Response> response = poll.Next();
    const std::string warning = response.ok() ? response->warning : "";
    const auto answer = Read<T>(context, path, std::move(response));
    if (!answer.ok()) return answer.failure();
    WatchScreen screen = describe(*answer);
    screen.warning = warning;
    context.output.Data(RenderScreen(screen, context.output));
    poll.Seen(answer->version);
  }
  return ExitCode::kError;
}

// The same for a pipe or a file. `print` gets each answer and the one before, which is null at
// first.
template <typename T>
Outcome WatchInLines(Context& context, const std::string& path,
                     const std::function<void(const Answer<T>& now, const T* before)>& print) {
  LongPoll poll(context, path, context.TimeoutOr(Duration::Max()));
  std::optional<T> before;
  while (context.output.data_written()) {
    auto now = Read<T>(context, path.substr(0, path.find('?')), poll.Next());
    if (!now.ok()) return now.failure();
    print(*now, before ? &*before : nullptr);
    poll.Seen(now->version);
    before = *std::move(now);
  }
  return ExitCode::kError;
}

}  // namespace muster::cli
