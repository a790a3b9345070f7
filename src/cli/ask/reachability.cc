#include "absl/strings/str_cat.h"
#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

constexpr char kReachabilityPath[] = "/v1/reachability";

// What to check, depending on the status of the silent member.
const char* Advice(const api::MemberStatus& member) {
  if (member.status == "suspect") {
    return "check that its agent runs, its load, and the UDP port in both directions";
  }
  return "others still reach it: check the firewall between it and this agent, UDP and TCP";
}

std::string RenderMissing(const api::ReachabilityAnswer& answer, const Output& output) {
  Table table = {"NO ANSWER", "STATUS", "ADDRESS", "ADVICE"};
  for (const api::MemberStatus& member : answer.missing) {
    table.AddRow({member.name,
                  {member.status, PaintOfStatus(member.status)},
                  member.address,
                  Advice(member)});
  }
  return table.Render(
      output, absl::StrCat(answer.answered, " of ", answer.asked, " live members answered"));
}

Outcome RunReachability(Context& context) {
  // The agent uses the whole time-out for its probes. Its answer needs a little more.
  const std::string path =
      absl::StrCat(kReachabilityPath, "?timeout=", context.timeout.millis(), "ms");
  const auto answer = Read<api::ReachabilityAnswer>(
      context, kReachabilityPath,
      Call(context, "POST", path, {}, context.timeout + Duration::Seconds(1)));
  if (!answer.ok()) return answer.failure();
  PrintList(context.output, answer->body, answer->missing, &api::MemberStatus::name,
            [&] { context.output.Data(RenderMissing(*answer, context.output)); });
  return answer->missing.empty() && answer->answered >= answer->asked ? ExitCode::kOk
                                                                      : ExitCode::kNoMatch;
}

const CommandText kReachabilityText = {"reachability", "",
                                       "probe every live member, and list those that do not answer",
                                       R"(  muster reachability
  muster reachability -o name     print only the names of the members that do not answer
)",
                                       R"(If a member does not answer, the exit code is 3.
)"};

}  // namespace

CommandDef ReachabilityCommand() { return {kReachabilityText, RunReachability}; }

}  // namespace muster::cli
