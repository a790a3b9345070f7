#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/queries.h"
#include "src/base/strings.h"
#include "src/base/user_event.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/query_rules.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/older_agent.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"
#include "src/cli/show/query_results.h"

namespace muster::cli {
namespace {

constexpr char kQueriesPath[] = "/v1/queries";

struct QueryOptions {
  std::string name;
  std::string payload;  // "-": standard input
  std::vector<std::string> tags;
  std::vector<std::string> members;
};

std::optional<Failure> CheckQuery(const QueryOptions& options) {
  if (!IsEventName(options.name)) {
    return Failure{
        errors::kBadUsage, "bad query name '" + options.name + "'",
        "the name selects a handler, and must consist of 1 to 64 letters, digits or -._:/",
        "muster query version"};
  }
  // An empty list would mean all members.
  for (const std::string& list : options.members) {
    if (!SplitAtCommas(list).empty()) continue;
    return Failure{errors::kBadUsage, "--member '" + list + "' names no member", "",
                   "muster members -o name"};
  }
  return std::nullopt;
}

Result<api::QueryRequest> RequestOfQuery(Context& context, const QueryOptions& options) {
  api::QueryRequest request{options.name};
  const bool is_input = options.payload == "-";
  std::string payload =
      is_input ? context.process.ReadInput(api::kQueryBytesMax + 1) : options.payload;
  if (payload.size() > api::kQueryBytesMax) {
    return Failure{errors::kPayloadTooLarge,
                   is_input
                       ? absl::StrCat("the payload has more than ", api::kQueryBytesMax, " bytes")
                       : absl::StrCat("the payload has ", payload.size(), " bytes"),
                   absl::StrCat("the limit is ", api::kQueryBytesMax, " bytes"),
                   "store the data elsewhere, and send its location"};
  }
  if (!IsUtf8(payload)) {
    request.payload_base64 = absl::Base64Escape(payload);
  } else if (!payload.empty()) {
    request.payload = std::move(payload);
  }
  if (!options.tags.empty()) request.tags = options.tags;
  std::vector<std::string> members;
  for (const std::string& list : options.members) {
    for (const std::string& text : SplitAtCommas(list)) {
      const Result<MemberWord> word =
          ResolveMember(context, text, "muster query " + options.name + " --member ");
      if (!word.ok()) return word.failure();
      WarnOfFilters(context.output, filters::Names::kMembers, word->key);
      members.push_back(word->key);
    }
  }
  if (!members.empty()) request.members = std::move(members);
  return request;
}

void NoteUnanswered(const api::QueryResultAnswer& result, Unanswered* unanswered) {
  if (result.result == api::kQueryAnswered) return;
  const api::EventSender& member = result.member;
  (*unanswered)[result.result].push_back(member.name.empty() ? member.id : member.name);
}

// Reads the stream of results. It prints machine-readable formats immediately, and collects the
// results for a table.
class ResultReader {
 public:
  explicit ResultReader(Context& context) : context_(context), output_(context.output) {}

  Outcome Read(const std::string& path, const std::string& body, Duration limit);

 private:
  bool Take(std::string_view line);
  std::string Summary() const;
  Failure BrokenOff(Failure cause, Duration limit) const;

  Context& context_;
  Output& output_;
  QueryResults results_;
  Unanswered unanswered_;
  int64_t count_ = 0;  // the number of results received
  double last_ms_ = 0;
  std::optional<api::QueryAnswer> end_;
};

bool ResultReader::Take(std::string_view line) {
  const auto result = api::ReadAnswer<api::QueryResultAnswer>(line);
  if (!result || result->result.empty()) {
    const auto end = api::ReadAnswer<api::QueryAnswer>(line);
    if (end && !end->name.empty()) end_ = end;
    return !end_;
  }
  ++count_;
  last_ms_ = std::max(last_ms_, result->after_ms);
  NoteUnanswered(*result, &unanswered_);
  if (output_.is_table()) {
    results_.Add(*result);
  } else if (output_.format() == Format::kJsonl) {
    output_.DataLine(line);
  } else if (result->result == api::kQueryAnswered) {
    output_.DataLine(TerminalSafe(result->member.name));
  }
  return output_.data_written() && !context_.process.is_interrupted();
}

// Returns a line such as "3 members in 12.0ms: 2 answered, 1 silent; 2 different responses".
std::string ResultReader::Summary() const {
  int64_t answered = count_;
  std::string others;
  for (const auto& [result, names] : unanswered_) {
    answered -= std::ssize(names);
    absl::StrAppend(&others, ", ", names.size(), " ", TerminalSafe(result));
  }
  const size_t different = results_.different_answers();
  const std::string time =
      last_ms_ < 1000 ? FormatMillis(last_ms_) : absl::StrFormat("%.1fs", last_ms_ / 1000);
  return absl::StrCat(end_ ? Counted(count_, "member") + " in " + time : "Incomplete; so far", ": ",
                      answered, " answered", others,
                      different > 1 ? absl::StrCat("; ", different, " different responses") : "");
}

Failure ResultReader::BrokenOff(Failure cause, Duration limit) const {
  const std::string so_far =
      count_ == 0 ? "received no results" : "received only " + Counted(count_, "result");
  const std::string taken = so_far + "; members without a result may still have run the query";
  if (cause.exit == ExitCode::kInterrupted) return {errors::kInterrupted, "interrupted", taken, ""};
  if (cause.exit == ExitCode::kTimedOut) {
    return {errors::kTimedOut, "the query did not finish within " + FormatSpan(limit), taken,
            "check the agent with 'muster status'; if a slow program reads this output, write it "
            "to a file first"};
  }
  if (count_ == 0 && !cause.Is(errors::kStreamClosed) && !cause.Is(errors::kAgentHungUp)) {
    return cause;
  }
  return {errors::kStreamClosed, "the agent at " + context_.transport.url() + " aborted the query",
          taken, "check the agent with 'muster status', then repeat the query"};
}

Outcome ResultReader::Read(const std::string& path, const std::string& body, Duration limit) {
  // Catch Ctrl-C to print the partial table. Other formats have already printed their results.
  context_.process.CatchInterrupt(output_.is_table());
  std::optional<Failure> failure = Stream(
      context_, WithQuery(path, {{"stream", "1"}}), limit,
      [this](std::string_view line) { return Take(line); }, body);
  context_.process.CatchInterrupt(false);
  if (!output_.data_written()) return ExitCode::kError;
  if (end_) output_.Warn(end_->warning.value_or(""));
  if (output_.is_table() && count_ > 0) output_.Data(results_.Render(output_, Summary()));
  if (!end_) {
    if (!failure || context_.process.is_interrupted()) {
      failure = Failure{errors::kInterrupted, "interrupted", "", ""};
    }
    return BrokenOff(*std::move(failure), limit);
  }
  if (count_ != end_->asked) return StrangeAnswer(context_, kQueriesPath);
  return ConcludeQuery(end_->asked, end_->answered, end_->timed_out, unanswered_);
}

Outcome RunQuery(Context& context, const QueryOptions& options) {
  WarnOfFilters(context.output, filters::Names::kMembers, "", options.tags);
  Result<api::QueryRequest> request = RequestOfQuery(context, options);
  if (!request.ok()) return request.failure();
  const Result<Duration> time = EffectiveQueryTimeout(context);
  if (!time.ok()) return time.failure();
  request->timeout = absl::StrCat(time->millis_ceil(), "ms");
  const std::string body = BodyOf(*std::move(request));
  const std::string path = WithQuery(kQueriesPath, {{"negation", NegationParameter(options.tags)}});
  const Duration limit = *time + kQueryOvertime;
  if (context.output.format() != Format::kJson)
    return ResultReader(context).Read(path, body, limit);

  const auto answer = Ask<api::QueryAnswer>(context, "POST", path, body, limit);
  if (!answer.ok()) return answer.failure();
  context.output.Warn(answer->warning.value_or(""));
  context.output.DataLine(answer->body);
  Unanswered unanswered;
  for (const api::QueryResultAnswer& result : answer->results) NoteUnanswered(result, &unanswered);
  return ConcludeQuery(answer->asked, answer->answered, answer->timed_out, unanswered);
}

const CommandText kQueryText = {
    "query", "NAME [PAYLOAD|-]", "send a query to the members and group their responses",
    R"(  muster query version                             query all members that are up
  muster query has-file /etc/hosts --tag role=web  with a payload; only these members
  muster query load --member 'db-*' --timeout 30s
  muster query check-config - < nginx.conf         the payload comes from standard input
  muster query requests -o jsonl                   print each result as it arrives
)",
    R"(On each member, the query is answered by an application that uses the API, or by a handler in
the config file:
  [[handler]]
  match = { type = "query", name = "version" }
  run = ["/bin/cat", "/etc/debian_version"]
The handler receives the query as one line of JSON, and its standard output is the response.

NAME selects the handler, and consists of 1 to 64 letters, digits or the characters -._:/ only.
PAYLOAD and each response are limited to 64 KiB. A member runs a query at most once.

The command exits when the last response arrives, or after --timeout. The default is 5s, or longer
above 20,000 members, and the maximum is 10m. Ctrl-C shows the results so far, except with -o json.
Each member has one of these results:
  answered     its handler or application responded
  failed       its handler or application failed
  no_handler   it has no handler or application for this name
  too_old      its version of Muster does not support queries
  silent       it did not respond in time
  gone         it failed, left or restarted
  dropped      its response was discarded, because the responses were too large in total
-o name prints the members that answered.

The exit code is 0 if all members answered, 4 if a member did not respond in time, 3 if no member
matches, and 1 for any other result.
)"};

}  // namespace

CommandDef QueryCommand() {
  const auto values = std::make_shared<QueryOptions>();
  CommandDef command = {
      kQueryText,
      values,
      {Required("NAME", &values->name),
       {"PAYLOAD", "", "", &values->payload},
       {"--tag", "K=REGEX",
        "only members whose tag K fully matches REGEX; K!=REGEX and !K exclude; if repeated, all "
        "must match",
        &values->tags},
       {"--member", "NAME",
        "only this member: a name, glob, id or address; repeat the flag, or separate them with "
        "commas",
        &values->members}},
      RunQuery,
      CheckQuery};
  command.overtime = [] { return kQueryOvertime; };
  return command;
}

}  // namespace muster::cli
