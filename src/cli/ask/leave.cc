#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/cli/ask/agent_process.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"

namespace muster::cli {
namespace {

struct ForceLeaveOptions {
  std::string name;
  bool prune = false;
  bool evict = false;
};

Outcome RunLeave(Context& context) {
  const AgentProcess agent(context);
  const auto answer = Ask<api::LeaveAnswer>(context, "POST", "/v1/leave");
  if (!answer.ok()) return answer.failure();
  if (answer->warning) context.output.Warn(TerminalSafe(*answer->warning));
  PrintAnswer(context.output, answer->body, "", [&] {
    // Only a few members are asked, however many there are.
    context.output.DataLine(
        answer->asked == 0
            ? "left the cluster; there was no other live member to notify"
            : absl::StrCat("left the cluster; ", answer->confirmed, " of ", answer->asked,
                           " notified peers confirmed",
                           answer->confirmed > 0 ? "; they will inform the others" : ""));
  });
  if (agent.AwaitExit(context.WithinDeadline(context.timeout))) return ExitCode::kOk;
  Failure late = StoppedAfter(context.timeout);
  late.fact = "the agent has left the cluster, but its process is still running";
  late.remedy = kSeeLog;
  return late;
}

// An address can pass to another host, so it never chooses the member to remove.
Failure ExplainRefusal(Context& context, const ForceLeaveOptions& options, const Failure& failure) {
  if (failure.exit != ExitCode::kNoMatch || !IsAddress(options.name)) return failure;
  const std::string command = absl::StrCat("muster force-leave ", options.prune ? "--prune " : "",
                                           options.evict ? "--evict " : "");
  const Result<MemberWord> word = ResolveMember(context, options.name, command);
  Failure refusal =
      word.ok() ? Failure{errors::kNoSuchMember, "", "the member at that address is " + word->name,
                          command + word->key}
                : word.failure();
  if (word.ok() ? word->name == options.name : refusal.exit != ExitCode::kError) return failure;
  refusal.exit = failure.exit;
  refusal.what = "force-leave takes a name, not the address " + options.name;
  return refusal;
}

Outcome RunForceLeave(Context& context, const ForceLeaveOptions& options) {
  const std::string path =
      WithQuery(MemberPath(options.name),
                {{"prune", options.prune ? "1" : ""}, {"evict", options.evict ? "1" : ""}});
  const Result<api::Response> response = Call(context, "DELETE", path);
  if (!response.ok()) return ExplainRefusal(context, options, response.failure());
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
    if (answer.stays) say(*answer.stays, "the live member with this name is not affected");
  });
  return ExitCode::kOk;
}

const CommandText kLeaveText = {
    "leave", "", "leave the cluster and shut down the agent gracefully",
    R"(  muster leave
  muster leave --agent /var/lib/muster/127.0.0.2_7946/agent.sock
)",
    R"(Prints how many peers confirmed that the agent is leaving. If the agent runs on this host,
the command waits until it has exited. In a container that may stop with the agent, the command
returns just before that exit, so that it is not killed.
)"};

const CommandText kForceLeaveText = {
    "force-leave", "NAME", "mark failed members as left",
    R"(  muster force-leave web-9              mark it as left
  muster force-leave web-9 --prune      also remove it from the list
  muster force-leave 'ci-*' --prune     all matching members that have failed or left
)",
    R"(A name selects all members with that name that have failed or left. A pattern never matches a
live member. If only a live member has the name, the command fails with exit code 1 unless you pass
--evict. If nothing matches, the exit code is 3.
)"};

}  // namespace

CommandDef LeaveCommand() { return {kLeaveText, RunLeave}; }

CommandDef ForceLeaveCommand() {
  const auto values = std::make_shared<ForceLeaveOptions>();
  return {kForceLeaveText,
          values,
          {Required("NAME", &values->name),
           {"--prune", "", "also remove it from the list", &values->prune},
           {"--evict", "",
            "remove the member even if it is alive; its agent stops, but can be started again",
            &values->evict}},
          RunForceLeave};
}

}  // namespace muster::cli
