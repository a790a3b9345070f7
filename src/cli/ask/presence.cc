#include <algorithm>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/agent_state.h"
#include "src/cli/show/member_rows.h"

// `muster presence list` and `muster presence purge`.

namespace muster::cli {
namespace {

constexpr char kPresencePath[] = "/v1/presence";

std::vector<Table::Cell> Header(bool wide) {
  std::vector<Table::Cell> header;
  for (const char* title : {"NAME", "ADDRESS", "AGE", "EXPIRES", "STATUS"}) {
    header.push_back({title, Paint::kBold});
  }
  if (wide) {
    for (const char* title : {"CREATED", "AGENT", "INCARNATION", "ID"}) {
      header.push_back({title, Paint::kBold});
    }
  }
  header.push_back({"TAGS", Paint::kBold});
  return header;
}

std::string RenderPresence(const api::PresenceAnswer& answer, int64_t now_us, bool wide,
                           const Output& output) {
  Table table;
  if (output.headers() && !answer.rows.empty()) table.AddRow(Header(wide));
  bool has_self = false;
  for (const api::RowAnswer& row : answer.rows) {
    has_self = has_self || row.self;
    std::vector<Table::Cell> cells;
    cells.push_back({TerminalSafe(row.name) + (row.self ? " *" : "")});
    cells.push_back({TerminalSafe(row.address)});
    cells.push_back({FormatAge(Duration::Millis(row.age_ms))});
    cells.push_back({FormatUntil(row.expires, now_us)});
    cells.push_back({TerminalSafe(row.status), PaintOfStatus(row.status)});
    if (wide) {
      cells.push_back({FormatAgo(row.created, now_us)});
      cells.push_back({TerminalSafe(row.agent)});
      cells.push_back({TerminalSafe(row.incarnation)});
      cells.push_back({TerminalSafe(row.id)});
    }
    cells.push_back({FormatTags(row.tags)});
    table.AddRow(std::move(cells));
  }
  if (!output.headers()) return table.Render(output);
  return table.Render(output) + std::to_string(answer.rows.size()) +
         (answer.rows.size() == 1 ? " row in " : " rows in ") + FormatStore(answer.store, now_us) +
         (has_self ? "     * this agent\n" : "\n");
}

}  // namespace

ExitCode RunPresenceList(Context& context) {
  Output& output = context.output;
  const auto answer = Ask<api::PresenceAnswer>(context, "GET", kPresencePath);
  if (!answer.ok()) return output.Fail(answer.failure());
  switch (output.format()) {
    case Format::kJson:
      output.DataLine(answer->body);
      break;
    case Format::kJsonl:
      for (const api::RowAnswer& row : answer->rows) output.DataLine(row.json);
      break;
    case Format::kName:
      for (const api::RowAnswer& row : answer->rows) output.DataLine(TerminalSafe(row.name));
      break;
    case Format::kTable:
    case Format::kWide:
      output.Data(RenderPresence(*answer, context.clock.UnixMicros(),
                                 output.format() == Format::kWide, output));
      break;
  }
  return ExitCode::kOk;
}

ExitCode RunPresencePurge(Context& context, const PresencePurgeOptions& options) {
  Output& output = context.output;
  const std::string path = std::string(kPresencePath) + "/" + api::Client::EscapePath(options.name);
  const auto answer = Ask<api::PurgeAnswer>(context, "DELETE", path);
  if (!answer.ok()) return output.Fail(answer.failure());
  PrintAnswer(output, answer->body, options.name, [&] {
    output.DataLine(
        TerminalSafe(options.name) + ": " +
        (answer->removed == 1 ? "row removed" : std::to_string(answer->removed) + " rows removed"));
  });
  const bool returns =
      std::any_of(answer->rows.begin(), answer->rows.end(), [](const api::MemberStatus& row) {
        return row.status == "alive" || row.status == "suspect";
      });
  if (returns) {
    output.Talk(TerminalSafe(options.name) +
                " is alive: its agent writes the row again within 30 s");
  }
  return ExitCode::kOk;
}

const CommandText kPresenceListText = {
    "presence list", "", "list the rows of the datastore, one for each host",
    R"(  muster presence list
  muster presence list -o wide
  muster presence list -o name
)",
    R"(The rows only help hosts find each other. They never decide who is alive.
  AGE       time since the host refreshed its row
  EXPIRES   time until the row is removed, unless the host refreshes it
  STATUS    what this agent knows of the host; 'unknown' if it is not in the list of members
If the datastore fails, the exit code is 1.
)"};

CommandDef PresenceListCommand() { return {kPresenceListText, RunPresenceList}; }

const CommandText kPresencePurgeText = {
    "presence purge", "NAME", "remove a host's rows from the datastore",
    R"(  muster presence purge web-9
  muster presence purge 0f3a5c77e1d24b6f8a90b1c2d3e4f506    find it by its host id
)",
    R"(Use this for a host that will not come back. Without it, the row stays until it expires.
The list of members does not change; 'muster force-leave' changes it. An agent that still runs
writes its row again within 30 s. If there is no such row, the exit code is 3.
)"};

CommandDef PresencePurgeCommand() {
  const auto values = std::make_shared<PresencePurgeOptions>();
  return {kPresencePurgeText, values, {Required("NAME", &values->name)}, RunPresencePurge};
}

}  // namespace muster::cli
