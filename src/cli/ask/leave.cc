#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

constexpr char kLeavePath[] = "/v1/leave";

}  // namespace

ExitCode RunLeave(Context& context) {
  const auto answer = Ask<api::LeaveAnswer>(context, "POST", kLeavePath);
  if (!answer.ok()) return context.output.Fail(answer.failure());
  PrintAnswer(context.output, answer->body, "", [&] {
    // Only a few members are asked, however many there are.
    context.output.DataLine(answer->asked == 0
                                ? "left: there was no other live member to tell"
                                : "left: " + std::to_string(answer->confirmed) + " of " +
                                      std::to_string(answer->asked) +
                                      " peers that were asked confirmed it" +
                                      (answer->confirmed > 0 ? ", and pass it on" : ""));
  });
  return ExitCode::kOk;
}

ExitCode RunForceLeave(Context& context, const ForceLeaveOptions& options) {
  std::string path = MemberPath(options.name);
  if (options.prune) path += "?prune=1";
  if (options.evict) path += options.prune ? "&evict=1" : "?evict=1";
  const Result<api::Response> response = Call(context, "DELETE", path);
  if (!response.ok()) return context.output.Fail(response.failure());
  const auto answer =
      api::ReadAnswer<api::ForceLeaveAnswer>(response->body).value_or(api::ForceLeaveAnswer());
  std::vector<api::MemberReference> members =
      answer.others.value_or(std::vector<api::MemberReference>());
  members.insert(members.begin(), answer);
  Output& output = context.output;
  if (output.format() == Format::kName) {
    const bool is_pattern = options.name.find_first_of("*?[") != std::string::npos;
    for (const auto& member : members)
      output.DataLine(TerminalSafe(is_pattern ? member.name : options.name));
    return ExitCode::kOk;
  }
  PrintAnswer(output, response->body, "", [&] {
    const auto say = [&output](const api::MemberReference& member, const char* what) {
      output.DataLine(TerminalSafe(member.name + ": " + what + " (id " + member.id + ")"));
    };
    for (const auto& member : members) say(member, options.prune ? "removed" : "marked as left");
    if (answer.stays) say(*answer.stays, "the live member of this name stays");
  });
  return ExitCode::kOk;
}

const CommandText kLeaveText = {"leave", "", "make the agent leave the cluster and stop",
                                R"(  muster leave
  muster leave --agent /var/lib/muster/127.0.0.2_7946/agent.sock
)",
                                R"(Prints how many peers confirmed that the agent leaves.
)"};

CommandDef LeaveCommand() { return {kLeaveText, RunLeave}; }

const CommandText kForceLeaveText = {
    "force-leave", "NAME", "mark failed members as left",
    R"(  muster force-leave web-9              mark it as left
  muster force-leave web-9 --prune      also remove it from the list
  muster force-leave 'ci-*' --prune     all that match, and have failed or left
)",
    R"(A name means the dead members that have it, and a pattern never means a live one. If only a
live member has the name, the command is refused without --evict (exit code 1). If nothing
matches, the exit code is 3.
)"};

CommandDef ForceLeaveCommand() {
  const auto values = std::make_shared<ForceLeaveOptions>();
  return {kForceLeaveText,
          values,
          {Required("NAME", &values->name),
           {"--prune", "", "also remove it from the list", &values->prune},
           {"--evict", "", "also if it is alive: its agent stops, but can be started again",
            &values->evict}},
          RunForceLeave};
}

}  // namespace muster::cli
