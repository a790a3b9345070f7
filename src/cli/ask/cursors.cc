#include <cstdint>
#include <memory>
#include <string>

#include "src/api/client/client.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/output.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"

// `muster cursors list` and `muster cursors remove`.

namespace muster::cli {
namespace {

std::string RenderCursors(const api::CursorsAnswer& answer, int64_t now_us, const Output& output) {
  Table table = {"NAME", "AFTER", "READERS", "LAST READ", "EXPIRES"};
  for (const api::CursorAnswer& cursor : answer.cursors) {
    table.AddRow({cursor.name, cursor.after, std::to_string(cursor.readers),
                  cursor.readers > 0 ? "now" : FormatAgo(cursor.last_read, now_us),
                  FormatUntil(cursor.expires, now_us)});
  }
  return table.Render(output, Counted(std::ssize(answer.cursors), "cursor"), Table::Fit::kList);
}

Outcome RunCursorsList(Context& context, const std::string& glob) {
  WarnOfFilters(context.output, filters::Names::kEvents, glob);
  Output& output = context.output;
  const auto answer =
      Ask<api::CursorsAnswer>(context, "GET", WithQuery("/v1/cursors", {{"name", glob}}));
  if (!answer.ok()) return answer.failure();
  PrintList(output, answer->body, answer->cursors, &api::CursorAnswer::name,
            [&] { output.Data(RenderCursors(*answer, context.clock.UnixMicros(), output)); });
  return ExitCode::kOk;
}

Outcome RunCursorsRemove(Context& context, const std::string& glob) {
  WarnOfFilters(context.output, filters::Names::kEvents, glob);
  Output& output = context.output;
  const auto answer =
      Ask<api::RemovedCursors>(context, "DELETE", "/v1/cursors/" + api::Client::EscapePath(glob));
  if (!answer.ok()) return answer.failure();
  if (output.format() == Format::kName) {
    for (const std::string& name : answer->removed) output.DataLine(TerminalSafe(name));
  }
  PrintAnswer(output, answer->body, "", [&] {
    output.DataLine(Counted(std::ssize(answer->removed), "cursor") + " removed");
  });
  for (const std::string& name : answer->in_use) {
    output.Talk("the cursor '" + TerminalSafe(name) + "' was not removed, because it is in use");
  }
  return ExitCode::kOk;
}

const CommandText kCursorsListText = {
    "cursors list", "[NAME-GLOB]", "list the saved positions of event readers on this agent",
    R"(  muster cursors list
  muster cursors list 'job-*' -o name
)",
    R"('muster events --cursor NAME' creates a cursor. Each handler for user events also has one.
  AFTER     the id of the last event that the reader confirmed
  READERS   the number of streams and handlers that are using the cursor
  EXPIRES   the time until the cursor is removed, which is 30 days after its last use
An agent stores at most 1024 cursors.
)"};

const CommandText kCursorsRemoveText = {
    "cursors remove", "NAME-GLOB", "remove cursors that are not in use",
    R"(  muster cursors remove cache
  muster cursors remove 'job-*'
)",
    R"(A reader that later uses the name of a removed cursor starts at the next event. A cursor that
is in use is not removed. The exit code is 1 if all matching cursors are in use, and 3 if no cursor
matches.
)"};

}  // namespace

CommandDef CursorsListCommand() {
  const auto values = std::make_shared<std::string>();
  return {kCursorsListText, values, {{"NAME-GLOB", "", "", values.get()}}, RunCursorsList};
}

CommandDef CursorsRemoveCommand() {
  const auto values = std::make_shared<std::string>();
  return {kCursorsRemoveText, values, {Required("NAME-GLOB", values.get())}, RunCursorsRemove};
}

}  // namespace muster::cli
