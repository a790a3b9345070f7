#include <string>
#include <utility>
#include <vector>

#include "src/cli/ask/commands.h"
#include "src/cli/ask/instances.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/event_text.h"

namespace muster::cli {
namespace {

// Without its services: one that fails again and again would hide the changes of the member.
constexpr char kChangesPath[] =
    "/v1/history?limit=5&type=member.joined,member.suspected,member.refuted,member.away,"
    "member.failed,member.leaving,member.left,member.returned,member.updated,member.restarted&"
    "name=";

std::string RenderMember(const Member& member, const std::vector<api::ServiceAnswer>& services,
                         const std::vector<api::EventAnswer>& changes, int64_t now_us,
                         const Output& output) {
  Table table;
  table.AddField("Name", member.name + (member.self ? "  (this agent)" : ""));
  table.AddField("Status", FormatStatus(member), PaintOfStatus(member.status));
  if (!member.reason.empty()) {
    table.AddField("Reason", member.reason + (member.unconfirmed ? " (unconfirmed)" : ""));
  }
  for (const std::string& note : member.notes) table.AddField("Note", note, Paint::kWarning);
  table.AddField("Address", member.address);
  table.AddField("Since", FormatAgo(member.since, now_us));
  table.AddField("RTT", FormatRtt(member));
  table.AddField("Health", std::to_string(member.health));
  table.AddField("Incarnation", member.incarnation);
  table.AddField("Id", member.id);
  table.AddField("Version", FormatVersion(member));
  table.AddField("Tags", member.tags.empty() ? "-" : FormatTags(member.tags));
  const char* title = "Services";
  for (const api::ServiceAnswer& instance : services) {
    table.AddField(std::exchange(title, ""), DescribeInstance(instance),
                   NeedsAttention(instance) ? Paint::kBad : Paint::kNone);
  }
  title = "Changes";
  for (const api::EventAnswer& change : changes) {
    table.AddField(std::exchange(title, ""), change.time + "  " + DetailOfEvent(change, ""));
  }
  return table.Render(output);
}

Outcome RunMember(Context& context, const std::string& text) {
  const Result<MemberWord> word = ResolveMember(context, text, "muster member ");
  if (!word.ok()) return word.failure();
  const auto member = Ask<Member>(context, "GET", MemberPath(word->key));
  if (!member.ok()) return member.failure();
  if (!context.output.is_table()) {
    PrintAnswer(context.output, member->body, member->name, nullptr);
    return ExitCode::kOk;
  }
  const auto changes = Ask<std::vector<api::EventAnswer>>(
      context, "GET", kChangesPath + api::Client::EscapePath(member->name));
  if (!changes.ok()) return changes.failure();
  // The agent cannot select the services of a member that a later one has replaced.
  const auto own = AskForInstances(context, {{"member", member->id}});
  if (!own.ok() && own.failure().exit != ExitCode::kNoMatch) return own.failure();
  context.output.Data(RenderMember(*member,
                                   own.ok() ? own->services : std::vector<api::ServiceAnswer>(),
                                   *changes, context.clock.UnixMicros(), context.output));
  return ExitCode::kOk;
}

const CommandText kMemberText = {
    "member", "NAME", "show all details of one member",
    R"(  muster member web-1
  muster member 10.0.1.11                           find it by its address: IP or IP:PORT
  muster member 0f3a5c77e1d24b6f8a90b1c2d3e4f506    find it by its host id
  muster member web-1 -o json
)",
    R"(If no member has this name or address, the exit code is 3. If several members match, the
error lists them and the exit code is 1.
)"};

}  // namespace

CommandDef MemberCommand() {
  const auto values = std::make_shared<std::string>();
  return {kMemberText, values, {Required("NAME", values.get())}, RunMember};
}

}  // namespace muster::cli
