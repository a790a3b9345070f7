#include <cstdint>
#include <memory>
#include <string>

#include "src/api/client/client.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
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
  Output& output = context.output;
  const auto answer =
      Ask<api::CursorsAnswer>(context, "GET", WithQuery("/v1/cursors", {{"name", glob}}));
  if (!answer.ok()) return answer.failure();
  PrintList(output, answer->body, answer->cursors, &api::CursorAnswer::name,
            [&] { output.Data(RenderCursors(*answer, context.clock.UnixMicros(), output)); });
  return ExitCode::kOk;
}

Outcome RunCursorsRemove(Context& context, const std::string& glob) {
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
    output.Talk("the cursor '" + TerminalSafe(name) + "' stays: it has a reader");
  }
  return ExitCode::kOk;
}

const CommandText kCursorsListText = {
    "cursors list", "[NAME-GLOB]", "list the positions that this agent keeps for event readers",
    R"(  muster cursors list
  muster cursors list 'job-*' -o name
)",
    R"('muster events --cursor NAME' creates a cursor. Each user event handler has one, too.
  AFTER     the id of the last event that was confirmed
  READERS   streams and handlers that use the cursor now
  EXPIRES   time until the cursor is removed: 30 days after its last reader
An agent keeps at most 1024 cursors.
)"};

const CommandText kCursorsRemoveText = {
    "cursors remove", "NAME-GLOB", "remove cursors that have no reader",
    R"(  muster cursors remove cache
  muster cursors remove 'job-*'
)",
    R"(A reader that comes back under a removed name starts at the next event. A cursor that has a
reader is not removed. If all matching cursors have one, the exit code is 1. If no cursor matches,
it is 3.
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
