#include <optional>
#include <string>

#include "src/api/schema/schema.h"
#include "src/cli/ask/commands.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

struct AwayOptions {
  std::string length;  // --for
  bool end = false;
};

std::optional<Failure> CheckAway(const AwayOptions& options) {
  Failure failure{errors::kBadUsage, "", "", "muster away --for 5m"};
  Duration length;
  if (options.length.empty() && !options.end) {
    failure.what = "--for or --end is missing";
  } else if (!options.length.empty() && options.end) {
    failure.what = "--for and --end cannot be used together";
  } else if (!options.end && !ParseDuration(options.length, &length)) {
    failure.what = "bad value for --for: '" + options.length + "' is not a duration";
  } else {
    return std::nullopt;
  }
  return failure;
}

Outcome RunAway(Context& context, const AwayOptions& options) {
  const std::string body = BodyOf(api::AwayRequest{options.end ? "0s" : options.length});
  const auto answer = Ask<api::AwayAnswer>(context, "PUT", "/v1/self/away", body);
  if (!answer.ok()) return answer.failure();
  PrintAnswer(context.output, answer->body, "", [&] {
    context.output.DataLine(answer->away_until.empty()
                                ? "not away"
                                : "away until " + FormatTimeOfDay(answer->away_until));
  });
  return ExitCode::kOk;
}

const CommandText kAwayText = {
    "away", "--for DURATION", "announce planned downtime, such as a reboot",
    R"(  muster away --for 5m && reboot
  muster away --end                 cancel the downtime
)",
    R"(The other members show this member as 'away until 10:35' and do not report a failure. If it
has not returned by then, it is marked as 'failed'. The downtime ends as soon as the agent starts
again, and can last at most 24 hours.

The agent keeps running until you stop it. While it is away, it reports that it is not ready
(/v1/health/ready), so that load balancers send it no new work. SIGTERM does not make it leave the
cluster, but 'muster leave' does.

To drain this host's services until further notice, use 'muster maintenance --all' instead.
)"};

}  // namespace

CommandDef AwayCommand() {
  const auto values = std::make_shared<AwayOptions>();
  return {
      kAwayText,
      values,
      {{"--for", "DURATION", "length of the downtime, such as 5m; at most 24h", &values->length},
       {"--end", "", "end the downtime now", &values->end}},
      RunAway,
      CheckAway};
}

}  // namespace muster::cli
