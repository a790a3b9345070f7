#include "src/cli/ask/query_rules.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/queries.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/shared_limits.h"
#include "src/base/strings.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/query_results.h"

namespace muster::cli {
namespace {

constexpr size_t kUnansweredNamesMax = 10;  // per kind of result

// Suggests a fix for `result`, with `member` as an example. Returns "" for an unknown result.
std::string RemedyOfResult(const std::string& result, const std::string& member) {
  const std::string why = "'muster why " + ShellWord(member) + "'";
  if (result == api::kQuerySilent) return "use a longer --timeout, or check " + why;
  if (result == api::kQueryGone) return "check " + why;
  if (result == api::kQueryFailed) {
    return "check the log on " + member + " ('sudo journalctl -u muster')";
  }
  if (result == api::kQueryNoHandler) {
    return "check the name of the query, add a [[handler]] for it, or choose members with --tag";
  }
  if (result == api::kQueryTooOld) return "upgrade to Muster 0.10.0 or later";
  if (result == api::kQueryDropped) return "query fewer members at a time, with --tag or --member";
  return "";
}

}  // namespace

Result<Duration> EffectiveQueryTimeout(Context& context) {
  if (!context.timeout_given) {
    const auto status = Ask<api::StatusAnswer>(context, "GET", "/v1/status");
    if (!status.ok()) return status.failure();
    return api::QueryTimeoutFor(std::min<int64_t>(status->members_up(), 1'000'000));
  }
  const Duration time = context.timeout;
  if (time < Duration::Millis(1) || time > api::kWaitMax) {
    return Failure{
        errors::kBadUsage, "bad value for --timeout: " + FormatSpan(time),
        "the timeout of a query must be between 1ms and " + FormatSpan(api::kWaitMax),
        "--timeout " + FormatSpan(time > api::kWaitMax ? api::kWaitMax : api::kQueryTimeout)};
  }
  // Shorten the query if necessary, so that its results arrive before the command's deadline.
  // Reading a slow standard input may have used up part of the time.
  constexpr Duration kForResults = Duration::Seconds(1);
  const Duration left = context.WithinDeadline(time + kForResults) - kForResults;
  if (left < Duration::Millis(1)) return StoppedAfter(context.timeout);
  return left;
}

Outcome ConcludeQuery(int64_t asked, int64_t answered, bool timed_out,
                      const Unanswered& unanswered) {
  if (answered >= asked && !timed_out) return ExitCode::kOk;
  std::vector<std::string> facts, remedies;
  for (const auto& [result, names] : unanswered) {
    facts.push_back(result + ": " + ListNames(names, kUnansweredNamesMax));
    const std::string remedy = RemedyOfResult(result, std::ranges::min(names, NaturalLess));
    if (!remedy.empty())
      remedies.push_back(unanswered.size() > 1 ? absl::StrCat(result, ": ", remedy) : remedy);
  }
  return Failure{
      timed_out ? errors::kTimedOut : errors::kNotAllAnswered,
      absl::StrCat(Duration::SaturatingSub(asked, answered), " of ", Counted(asked, "member"),
                   timed_out ? " did not respond in time" : " did not respond"),
      absl::StrJoin(facts, "; "), absl::StrJoin(remedies, "; ")};
}

}  // namespace muster::cli
