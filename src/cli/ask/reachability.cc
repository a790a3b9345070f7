#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/shared_limits.h"
#include "src/cli/ask/commands.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

constexpr char kReachabilityPath[] = "/v1/reachability";

// What to check, depending on the status of the silent member.
const char* Advice(const api::MemberStatus& member) {
  if (member.status == "suspect") {
    return "check that its agent is running; check its load, and the UDP port in both directions";
  }
  return "other members can reach it; check the firewall between it and this agent for UDP and TCP";
}

std::string RenderMissing(const api::ReachabilityAnswer& answer, const Output& output) {
  Table table = {answer.indirect.empty() ? "NO RESPONSE" : "NO DIRECT RESPONSE", "STATUS",
                 "ADDRESS", "ADVICE"};
  const auto add = [&table](const api::MemberStatus& member, const char* advice) {
    table.AddRow(
        {member.name, {member.status, PaintOfStatus(member.status)}, member.address, advice});
  };
  for (const api::MemberStatus& member : answer.missing) add(member, Advice(member));
  for (const api::MemberStatus& member : answer.indirect) {
    add(member, "allow UDP between it and this agent, in both directions");
  }
  std::string summary =
      absl::StrCat(answer.answered, " of ", answer.asked, " live members responded");
  if (!answer.indirect.empty()) {
    absl::StrAppend(&summary, ", ", answer.indirect.size(),
                    " of them only through other members or over TCP");
  }
  return table.Render(output, summary);
}

Outcome RunReachability(Context& context) {
  // The agent uses the whole time-out for its probes. Its answer needs a little more.
  const std::string path =
      absl::StrCat(kReachabilityPath,
                   "?timeout=", std::min(context.timeout, api::kReachabilityMax).millis(), "ms");
  const auto answer = Read<api::ReachabilityAnswer>(
      context, kReachabilityPath,
      Call(context, "POST", path, {}, context.timeout + Duration::Seconds(1)));
  if (!answer.ok()) return answer.failure();
  std::vector<api::MemberStatus> rows = answer->missing;
  rows.insert(rows.end(), answer->indirect.begin(), answer->indirect.end());
  PrintList(context.output, answer->body, rows, &api::MemberStatus::name,
            [&] { context.output.Data(RenderMissing(*answer, context.output)); });
  return rows.empty() && answer->answered >= answer->asked ? ExitCode::kOk : ExitCode::kNoMatch;
}

const CommandText kReachabilityText = {
    "reachability", "", "probe every live member, and list those that do not respond",
    R"(  muster reachability
  muster reachability -o name     print only the names of the members in the list
)",
    R"(The list also includes members that respond only through other members or over TCP, which
means that UDP between them and this host does not work. Links between other hosts are not tested.

If any member is listed, the exit code is 3.
)"};

}  // namespace

CommandDef ReachabilityCommand() { return {kReachabilityText, RunReachability}; }

}  // namespace muster::cli
