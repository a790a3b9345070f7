#include <algorithm>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"

// `muster presence list` and `muster presence purge`.

namespace muster::cli {
namespace {

constexpr char kPresencePath[] = "/v1/presence";

std::string RenderPresence(const api::PresenceAnswer& answer, int64_t now_us,
                           const Output& output) {
  const bool wide = output.is_wide();
  Table table = {"NAME",          "ADDRESS",
                 "AGE",           "EXPIRES",
                 "STATUS",        {"CREATED", wide},
                 {"AGENT", wide}, {"INCARNATION", wide},
                 {"ID", wide},    "TAGS"};
  bool has_self = false;
  for (const api::RowAnswer& row : answer.rows) {
    has_self = has_self || row.self;
    table.AddRow({row.name + (row.self ? " *" : ""),
                  row.address,
                  FormatAge(Duration::Millis(row.age_ms)),
                  FormatUntil(row.expires, now_us),
                  {row.status, PaintOfStatus(row.status)},
                  FormatAgo(row.created, now_us),
                  row.agent,
                  row.incarnation,
                  row.id,
                  FormatTags(row.tags)});
  }
  return table.Render(output,
                      Counted(std::ssize(answer.rows), "record") + " in " +
                          FormatStore(answer.store, now_us) + (has_self ? "     * this agent" : ""),
                      Table::Fit::kList);
}

Outcome RunPresenceList(Context& context) {
  Output& output = context.output;
  const auto answer = Ask<api::PresenceAnswer>(context, "GET", kPresencePath);
  if (!answer.ok()) return answer.failure();
  PrintList(output, answer->body, answer->rows, &api::RowAnswer::name,
            [&] { output.Data(RenderPresence(*answer, context.clock.UnixMicros(), output)); });
  return ExitCode::kOk;
}

Outcome RunPresencePurge(Context& context, const std::string& name) {
  Output& output = context.output;
  const std::string path = std::string(kPresencePath) + "/" + api::Client::EscapePath(name);
  const auto answer = Ask<api::PurgeAnswer>(context, "DELETE", path);
  if (!answer.ok()) return answer.failure();
  PrintAnswer(output, answer->body, name, [&] {
    output.DataLine(TerminalSafe(name) + ": " + Counted(answer->removed, "record") + " removed");
  });
  const bool returns = std::any_of(answer->rows.begin(), answer->rows.end(),
                                   [](const api::MemberStatus& row) { return IsUp(row.status); });
  if (returns) {
    output.Talk(TerminalSafe(name) +
                " is alive, so its agent will recreate the record within 30 s");
  }
  return ExitCode::kOk;
}

const CommandText kPresenceListText = {
    "presence list", "", "list the datastore records, one for each host",
    R"(  muster presence list
  muster presence list -o wide
  muster presence list -o name
)",
    R"(Hosts use the datastore records only to discover each other. The records never determine
whether a member is alive.
  AGE       the time since the host last refreshed its record
  EXPIRES   the time until the record is removed, unless the host refreshes it
  STATUS    the host's status on this agent, or 'unknown' if it is not in the member list
If the agent cannot read the datastore, the exit code is 1. If only writes fail, the last line
reports the failure, and the exit code is 0.
)"};

const CommandText kPresencePurgeText = {
    "presence purge", "NAME", "remove a host's records from the datastore",
    R"(  muster presence purge web-9
  muster presence purge 0f3a5c77e1d24b6f8a90b1c2d3e4f506    find it by its host id
)",
    R"(Use this command for a host that will not return; otherwise its record remains until it
expires. To remove the host from the member list as well, use 'muster force-leave'. An agent that is
still running recreates its record within 30 s. If there is no such record, the exit code is 3.
)"};

}  // namespace

CommandDef PresenceListCommand() { return {kPresenceListText, RunPresenceList}; }

CommandDef PresencePurgeCommand() {
  const auto values = std::make_shared<std::string>();
  return {kPresencePurgeText, values, {Required("NAME", values.get())}, RunPresencePurge};
}

}  // namespace muster::cli
