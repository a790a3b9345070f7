#include <string>
#include <vector>

#include "src/api/schema/schema.h"
#include "src/cli/common/commands.h"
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

}  // namespace muster::cli
