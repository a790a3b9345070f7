#include <algorithm>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

struct PingOptions {
  std::string name;
  std::optional<int64_t> count;
};

constexpr int64_t kCountMax = 1000;

// "web-2 answered in 0.4ms", then the paths without an answer, one a line.
std::string RenderPing(const std::string& name, const api::PingAnswer& answer) {
  std::string text = TerminalSafe(name);
  text += answer.answered ? " responded in " + FormatMillis(answer.rtt_ms.value_or(0))
                          : std::string(" did not respond");
  for (const std::string& path : answer.tried) text += "\n  " + TerminalSafe(path);
  return text;
}

std::optional<Failure> CheckPing(const PingOptions& options) {
  const int64_t count = options.count.value_or(1);
  if (count >= 1 && count <= kCountMax) return std::nullopt;
  return BadValue("--count", std::to_string(count), "",
                  "use a number from 1 to " + std::to_string(kCountMax));
}

Outcome RunPing(Context& context, const PingOptions& options) {
  const Result<MemberWord> word = ResolveMember(context, options.name, "muster ping ");
  if (!word.ok()) return word.failure();
  const std::string path = MemberPath(word->key) + "/ping";
  const int64_t count = options.count.value_or(1);
  int64_t answered = 0;
  double least = 0;
  double most = 0;
  for (int64_t i = 0; i < count; ++i) {
    const auto answer = Ask<api::PingAnswer>(context, "POST", path);
    if (!answer.ok()) return answer.failure();
    PrintAnswer(context.output, answer->body, answer->answered ? word->name : "",
                [&] { context.output.DataLine(RenderPing(word->name, *answer)); });
    if (!answer->answered) continue;
    const double rtt = answer->rtt_ms.value_or(0);
    least = answered++ == 0 ? rtt : std::min(least, rtt);
    most = std::max(most, rtt);
  }
  if (count > 1) {
    std::string summary =
        std::to_string(answered) + " of " + std::to_string(count) + " probes succeeded";
    if (answered > 0) summary += ", in " + FormatMillis(least) + " to " + FormatMillis(most);
    context.output.Talk(summary);
  }
  return answered == count ? ExitCode::kOk : ExitCode::kNoMatch;
}

const CommandText kPingText = {
    "ping", "NAME", "probe a member now, and print the round-trip time",
    R"(  muster ping web-2
  muster ping web-2 --count 5
  muster ping 10.0.1.12        the member at this address: IP or IP:PORT
)",
    R"(If the member does not respond over UDP promptly, the agent probes it indirectly through
other members, and also connects over TCP. The command prints which of these paths got no response.

If a probe gets no response on any path, the exit code is 3.
)"};

}  // namespace

CommandDef PingCommand() {
  const auto values = std::make_shared<PingOptions>();
  return {
      kPingText,
      values,
      {Required("NAME", &values->name),
       {"--count", "N", "number of consecutive probes; default: 1", CountSetter(&values->count)}},
      RunPing,
      CheckPing};
}

}  // namespace muster::cli
