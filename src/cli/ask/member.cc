#include <string>
#include <utility>
#include <vector>

#include "src/cli/ask/commands.h"
#include "src/cli/common/answers.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/event_text.h"
#include "src/cli/show/member_rows.h"

namespace muster::cli {
namespace {

// Without its services: one that fails again and again would hide the changes of the member.
constexpr char kChangesPath[] =
    "/v1/history?limit=5&type=member.joined,member.suspected,member.refuted,member.away,"
    "member.failed,member.leaving,member.left,member.returned,member.updated,member.restarted&"
    "name=";

std::string RenderMember(const Member& member, const std::vector<api::EventAnswer>& changes,
                         int64_t now_us, const Output& output) {
  Table table;
  const auto add = [&](const char* title, const std::string& text, Paint paint = Paint::kNone) {
    table.AddRow({{title, Paint::kBold}, {text, paint}});
  };
  add("Name", TerminalSafe(member.name) + (member.self ? "  (this agent)" : ""));
  add("Status", FormatStatus(member), PaintOfStatus(member.status));
  if (!member.reason.empty()) {
    add("Reason", TerminalSafe(member.reason) + (member.unconfirmed ? " (unconfirmed)" : ""));
  }
  for (const std::string& note : member.notes) add("Note", TerminalSafe(note), Paint::kWarning);
  add("Address", TerminalSafe(member.address));
  add("Since", FormatAgo(member.since, now_us));
  add("RTT", FormatRtt(member));
  add("Health", std::to_string(member.health));
  add("Incarnation", TerminalSafe(member.incarnation));
  add("Id", TerminalSafe(member.id));
  add("Version", FormatVersion(member));
  add("Tags", member.tags.empty() ? "-" : FormatTags(member.tags));
  const char* title = "Changes";
  for (const api::EventAnswer& change : changes) {
    add(std::exchange(title, ""), TerminalSafe(change.time + "  " + DetailOfEvent(change, "")));
  }
  return table.Render(output);
}

}  // namespace

ExitCode RunMember(Context& context, const MemberOptions& options) {
  const std::string path = MemberPath(options.name);
  const auto member = Ask<Member>(context, "GET", path);
  if (!member.ok()) return context.output.Fail(member.failure());
  ExitCode exit = ExitCode::kOk;
  PrintAnswer(context.output, member->body, member->name, [&] {
    const auto changes = Ask<std::vector<api::EventAnswer>>(
        context, "GET", kChangesPath + api::Client::EscapePath(member->name));
    if (!changes.ok()) {
      exit = context.output.Fail(changes.failure());
      return;
    }
    context.output.Data(
        RenderMember(*member, *changes, context.clock.UnixMicros(), context.output));
  });
  return exit;
}

const CommandText kMemberText = {
    "member", "NAME", "show all details of one member",
    R"(  muster member web-1
  muster member 0f3a5c77e1d24b6f8a90b1c2d3e4f506    find it by its host id
  muster member web-1 -o json
)",
    R"(If no member has this name, the exit code is 3. If two live members have it, the exit code is
1, and the error lists their ids.
)"};

CommandDef MemberCommand() {
  const auto values = std::make_shared<MemberOptions>();
  return {kMemberText, values, {Required("NAME", &values->name)}, RunMember};
}

}  // namespace muster::cli
