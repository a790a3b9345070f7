#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/member_rows.h"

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

void PrintReachability(Output& output, const std::string& body,
                       const api::ReachabilityAnswer& answer) {
  switch (output.format()) {
    case Format::kJson:
      output.DataLine(body);
      return;
    case Format::kJsonl:
      for (const api::MemberStatus& member : answer.missing) output.DataLine(member.json);
      return;
    case Format::kName:
      for (const api::MemberStatus& member : answer.missing)
        output.DataLine(TerminalSafe(member.name));
      return;
    case Format::kTable:
    case Format::kWide:
      break;
  }
  Table table;
  if (output.headers() && !answer.missing.empty()) {
    table.AddRow({{"NO ANSWER", Paint::kBold},
                  {"STATUS", Paint::kBold},
                  {"ADDRESS", Paint::kBold},
                  {"ADVICE", Paint::kBold}});
  }
  for (const api::MemberStatus& member : answer.missing) {
    table.AddRow({{TerminalSafe(member.name)},
                  {TerminalSafe(member.status), PaintOfStatus(member.status)},
                  {TerminalSafe(member.address)},
                  {Advice(member)}});
  }
  output.Data(table.Render(output));
  if (output.headers()) {
    output.DataLine(std::to_string(answer.answered) + " of " + std::to_string(answer.asked) +
                    " live members answered");
  }
}

}  // namespace

ExitCode RunReachability(Context& context) {
  // The agent uses the whole time-out for its probes. Its answer needs a little more.
  const std::string path =
      kReachabilityPath + ("?timeout=" + std::to_string(context.timeout.millis())) + "ms";
  const auto answer = Read<api::ReachabilityAnswer>(
      context, kReachabilityPath,
      Call(context, "POST", path, {}, context.timeout + Duration::Seconds(1)));
  if (!answer.ok()) return context.output.Fail(answer.failure());
  PrintReachability(context.output, answer->body, *answer);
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

CommandDef ReachabilityCommand() { return {kReachabilityText, RunReachability}; }

}  // namespace muster::cli
