#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "absl/strings/str_join.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/base/ids.h"
#include "src/cli/ask/commands.h"
#include "src/cli/ask/instances.h"
#include "src/cli/common/error_codes.h"
#include "src/cli/common/filter_warnings.h"
#include "src/cli/common/service_names.h"
#include "src/cli/common/terminal_text.h"
#include "src/cli/show/cells.h"

namespace muster::cli {
namespace {

struct WaitOptions {
  std::string condition;
  std::string member;             // name, host id or address; empty: all
  std::vector<std::string> tags;  // --tag k=regex; all must match
};

struct Condition {
  enum class Kind { kCount, kService, kMember, kAgree };
  Kind kind = Kind::kAgree;
  std::string comparison;  // kCount, kService: >=, <=, ==, =, >, <
  int64_t count = 0;
  std::string status;  // kMember: alive, failed, left
  std::string name;    // kMember: name, host id or address; kService: its name
};

std::optional<Condition> ReadCount(const std::string& text) {
  Condition condition;
  condition.kind = Condition::Kind::kCount;
  for (const char* comparison : {">=", "<=", "==", ">", "<", "="}) {
    if (!text.starts_with(comparison)) continue;
    condition.comparison = comparison;
    const std::string_view number =
        Trim(std::string_view(text).substr(condition.comparison.size()));
    const auto [end, error] =
        std::from_chars(number.data(), number.data() + number.size(), condition.count);
    if (error != std::errc() || end != number.data() + number.size()) return std::nullopt;
    return condition.count >= 0 ? std::optional(condition) : std::nullopt;
  }
  return std::nullopt;
}

// Reads "web>=2".
std::optional<Condition> ReadService(const std::string& text) {
  const size_t end = std::min(text.find_first_of("<>="), text.size());
  std::optional<Condition> condition = ReadCount(text.substr(end));
  if (!condition) return std::nullopt;
  condition->kind = Condition::Kind::kService;
  condition->name = Trim(text.substr(0, end));
  return condition->name.empty() ? std::nullopt : condition;
}

std::optional<Condition> ReadCondition(const std::string& text) {
  constexpr std::string_view kService = "service=";
  if (text == "agree") return Condition();
  if (text.starts_with(kService)) return ReadService(text.substr(kService.size()));
  if (text.starts_with("count")) return ReadCount(std::string(Trim(text.substr(5))));
  const size_t equals = text.find('=');
  if (equals == std::string::npos || equals + 1 == text.size()) return std::nullopt;
  Condition condition;
  condition.kind = Condition::Kind::kMember;
  condition.status = text.substr(0, equals);
  condition.name = text.substr(equals + 1);
  for (const char* status : {"alive", "failed", "left"}) {
    if (condition.status == status) return condition;
  }
  return std::nullopt;
}

bool Holds(const std::string& comparison, int64_t count, int64_t wanted) {
  if (comparison == ">=") return count >= wanted;
  if (comparison == "<=") return count <= wanted;
  if (comparison == ">") return count > wanted;
  if (comparison == "<") return count < wanted;
  return count == wanted;
}

// A member, or a service on a member.
struct Item {
  std::string name;  // of the member
  std::string json;
};

// The condition, checked against one answer.
struct WaitState {
  bool met = false;
  std::string fact;         // the present state, for the user
  std::vector<Item> about;  // what the condition is about
};

WaitState FindCount(const Condition& condition, const Members& members) {
  WaitState finding;
  for (const Member& member : members.members) {
    if (IsUp(member.status)) finding.about.push_back({member.name, member.json});
  }
  const auto count = static_cast<int64_t>(finding.about.size());
  finding.met = Holds(condition.comparison, count, condition.count);
  finding.fact = Counted(count, "member") + " alive or suspect";
  return finding;
}

// `services`: those that match the name and the filters, and are up.
WaitState FindService(const Condition& condition, const WaitOptions& options,
                      const api::ServicesAnswer& services) {
  WaitState finding;
  for (const api::ServiceAnswer& service : services.services) {
    finding.about.push_back({service.member.name, service.json});
  }
  const auto count = static_cast<int64_t>(finding.about.size());
  finding.met = Holds(condition.comparison, count, condition.count);
  finding.fact = "'" + condition.name + "' has " + Counted(count, "instance") + " up";
  if (!options.member.empty()) finding.fact += " on " + options.member;
  if (!options.tags.empty()) finding.fact += " with " + absl::StrJoin(options.tags, " and ");
  return finding;
}

bool IsPresent(const Member& member) {
  return IsUp(member.status) || member.status == "away" || member.status == "leaving";
}

// If two live members have the same name, the agent shows them as NAME~ID (the start of the id).
bool IsCalled(const Member& member, const std::string& name) {
  return member.name == name || member.id == name ||
         member.name.substr(0, member.name.find('~')) == name;
}

// A condition cannot say which of two members with the same name is meant.
Failure Conflict(const std::string& name, const Member& a, const Member& b) {
  return {errors::kAmbiguousMember, "two members are named '" + name + "'",
          "their ids are " + a.id + " and " + b.id, "use the id instead of the name"};
}

// The list can also hold former members with the same name. A present member wins over them; of
// several former members, the latest counts. Fails if it is useless to wait longer.
Result<WaitState> FindMember(const Condition& condition, const Members& members) {
  WaitState finding;
  const auto at = MemberAt(members, condition.name, "muster wait --for " + condition.status + "=");
  if (!at.ok()) return at.failure();
  const Member* found = *at;
  for (const Member& member : members.members) {
    if (!IsCalled(member, condition.name)) continue;
    if (found != nullptr && IsPresent(*found) && IsPresent(member)) {
      return Conflict(condition.name, *found, member);
    }
    const bool later = found == nullptr || IsPresent(member) ||
                       (!IsPresent(*found) && member.since > found->since);
    if (later) found = &member;
  }
  if (found != nullptr) {
    finding.met = found->status == condition.status;
    finding.fact = "'" + condition.name + "' is " + found->status;
    finding.about.push_back({found->name, found->json});
    return finding;
  }
  finding.fact = "no member is named '" + condition.name + "'";
  if (condition.status != "alive") {
    // An unknown member can still join, but it cannot fail or leave.
    return Failure{errors::kNoSuchMember, finding.fact, "", "see 'muster members' for the names"};
  }
  return finding;
}

// The list omits a member that has left if a later one has its name, but the agent knows its id.
Result<WaitState> FindMemberOrId(Context& context, const Condition& condition,
                                 const Members& members) {
  Result<WaitState> listed = FindMember(condition, members);
  if (listed.ok() || !listed.failure().Is(errors::kNoSuchMember) ||
      !HostId::FromHex(condition.name)) {
    return listed;
  }
  const auto former = Ask<Member>(context, "GET", MemberPath(condition.name));
  if (!former.ok() || former->status != condition.status) return listed;
  Members only;
  only.members.push_back(*former);
  return FindMember(condition, only);
}

TimePoint EndOfWait(const Context& context, TimePoint start) {
  return start + context.timeout + context.extra_time();
}

Duration TimeLeft(Context& context, TimePoint start) {
  return EndOfWait(context, start) - context.clock.Now();
}

Failure TimedOut(const Context& context, const std::string& text, const std::string& command) {
  return {errors::kTimedOut, "'" + text + "' was not met within " + FormatSpan(context.timeout), "",
          "use a longer --timeout, or check 'muster " + command + "'"};
}

// Asks for `path` at each change, until `find` says that the condition holds.
template <typename T>
Outcome WaitFor(Context& context, TimePoint start, const std::string& text, const std::string& path,
                const std::function<Result<WaitState>(const T& answer)>& find,
                std::optional<Duration> longest_wait = std::nullopt) {
  const std::string list = path.starts_with(kServicesPath) ? "services" : "members";
  WaitState last;
  LongPoll poll(context, path, TimeLeft(context, start));
  if (longest_wait) poll.set_longest_wait(*longest_wait);
  const auto answer = poll.Until<T>(
      [&](const T& now) -> Result<std::string> {
        Result<WaitState> finding = find(now);
        if (!finding.ok()) return finding.failure();
        last = *std::move(finding);
        return last.met ? "" : last.fact;
      },
      TimedOut(context, text, list));
  if (!answer.ok()) return answer.failure();
  PrintList(context.output, answer->body, last.about, &Item::name, [&] {
    const Duration elapsed = context.clock.Now() - start;
    context.output.Talk(TerminalSafe(last.fact) + ", after " + FormatDuration(elapsed));
  });
  return ExitCode::kOk;
}

// Adds to a timeout why the selected instances are not up. `member` is a key for the agent.
Failure ExplainMissingInstances(Context& context, const Condition& condition,
                                const WaitOptions& options, const std::string& member,
                                Failure failure) {
  constexpr size_t kShown = 3;
  const auto all = AskForInstances(context, {{"name", condition.name}, {"member", member}},
                                   options.tags, kAsideTimeout);
  if (!all.ok()) return failure;
  std::vector<api::ServiceAnswer> missing = all->services;
  std::erase_if(missing, [](const auto& each) { return each.status == "up"; });
  if (missing.empty()) {
    const std::string suggestion = SuggestService(context, condition.name);
    failure.fact +=
        "; " + (!suggestion.empty() ? suggestion
                                    : "no further matching instance is registered ('muster run' "
                                      "registers one when it first passes its health check)");
    return failure;
  }
  std::stable_partition(missing.begin(), missing.end(), HasFailed);
  for (size_t i = 0; i < std::min(missing.size(), kShown); ++i) {
    failure.fact += "; " + LabelOf(missing[i]) + " is " + StateOf(missing[i]);
  }
  if (missing.size() > kShown) {
    failure.fact += "; and " + std::to_string(missing.size() - kShown) + " more";
  }
  if (const std::string hint = HintAtNewRelease(missing[0]); !hint.empty()) {
    failure.fact += "; " + hint;
  }
  failure.remedy = (HasFailed(missing[0]) ? "" : "use a longer --timeout, or run: ") +
                   ("muster why " + NameAndPort(missing[0]));
  return failure;
}

Outcome WaitForInstances(Context& context, TimePoint start, const Condition& condition,
                         const WaitOptions& options) {
  const auto member = ResolveMember(context, options.member,
                                    "muster wait --for '" + options.condition + "' --member ");
  if (!member.ok()) return member.failure();
  const std::string path = WithQuery(
      kServicesPath, {{"name", condition.name}, {"status", "up"}, {"member", member->key}},
      options.tags);
  // The agent resolves the name once per request, and a replacement host can take that name.
  const auto longest_wait =
      options.member.empty() ? std::nullopt : std::optional(Duration::Seconds(1));
  bool has_too_few = false;
  Outcome outcome = WaitFor<api::ServicesAnswer>(
      context, start, options.condition, path,
      [&](const api::ServicesAnswer& services) {
        has_too_few = condition.comparison.starts_with('>') ||
                      std::ssize(services.services) < condition.count;
        return FindService(condition, options, services);
      },
      longest_wait);
  if (outcome.ok() || !outcome.failure().Is(errors::kTimedOut) || !has_too_few) return outcome;
  return ExplainMissingInstances(context, condition, options, member->key, outcome.failure());
}

// An unknown member can still join. If the condition needs no instance, an unknown member is an
// error, because a misspelled name would satisfy it.
Outcome WaitForService(Context& context, TimePoint start, const Condition& condition,
                       const WaitOptions& options) {
  const bool needs_instance = !Holds(condition.comparison, 0, condition.count);
  Failure timed_out = TimedOut(context, options.condition, "members");
  do {
    Outcome outcome = WaitForInstances(context, start, condition, options);
    if (outcome.ok() || !needs_instance || !outcome.failure().Is(errors::kNoSuchMember))
      return outcome;
    timed_out.fact = outcome.failure().what;
  } while (PauseForAgent(context, EndOfWait(context, start)));
  return timed_out;
}

Outcome WaitForView(Context& context, TimePoint start) {
  const auto status =
      WaitForAgreement(context, context.timeout, context.timeout - TimeLeft(context, start));
  if (!status.ok()) return status.failure();
  PrintAnswer(context.output, status->body, status->name, [&] {
    context.output.Talk(std::to_string(status->agreement.agreeing) + " of " +
                        std::to_string(status->agreement.peers) + " peers agree, after " +
                        FormatDuration(context.clock.Now() - start));
  });
  return ExitCode::kOk;
}

std::optional<Failure> CheckWait(const WaitOptions& options) {
  if (const std::optional<Condition> condition = ReadCondition(options.condition)) {
    const bool has_filter = !options.member.empty() || !options.tags.empty();
    if (!has_filter || condition->kind == Condition::Kind::kService) return std::nullopt;
    const std::string flag = options.member.empty() ? "--tag" : "--member";
    return Failure{errors::kBadUsage, flag + " cannot be used with '" + options.condition + "'",
                   "it selects service instances, so it requires a service=NAME condition",
                   "remove " + flag + ", or use a condition such as 'service=web>=1'"};
  }
  return BadValue(
      "--for", options.condition,
      "the conditions are count>=N (also <=, ==, >, <), service=NAME>=N, alive=NAME, "
      "failed=NAME, left=NAME, agree",
      "use quotes, because the shell treats > as a redirection: muster wait --for 'count>=3'");
}

// Whether a list that lacks members can give a wrong result.
bool NeedsWholeList(const Condition& condition) {
  if (condition.kind == Condition::Kind::kMember) return condition.status != "alive";
  return condition.kind != Condition::Kind::kAgree && !condition.comparison.starts_with('>');
}

// An agent that has just started again does not list the others yet.
std::optional<Failure> WaitForRejoin(Context& context, TimePoint start, const std::string& text) {
  constexpr Duration kLookEvery = Duration::Millis(250);  // a join need not change the view
  const auto lacks = [](const api::StatusAnswer& status) {
    const bool rejoins = status.join.state == "joining" && status.join.was_member.value_or(false) &&
                         status.state != "alone";
    return std::string(rejoins ? "the agent has not rejoined its cluster" : "");
  };
  return LongPoll(context, kStatusPath, TimeLeft(context, start), kLookEvery)
      .Until<api::StatusAnswer>(lacks, TimedOut(context, text, "status"))
      .error();
}

// Waits at one run of the agent. `is_new`: that run has begun after `start`.
Outcome WaitAtAgent(Context& context, TimePoint start, const WaitOptions& options, bool is_new) {
  const std::string& text = options.condition;
  if (std::optional<Failure> failure = context.transport.Connect()) return *failure;
  const Condition condition = ReadCondition(text).value_or(Condition());
  if (is_new && NeedsWholeList(condition)) {
    if (std::optional<Failure> failure = WaitForRejoin(context, start, text)) return *failure;
  }
  if (condition.kind == Condition::Kind::kAgree) return WaitForView(context, start);
  if (condition.kind == Condition::Kind::kService) {
    return WaitForService(context, start, condition, options);
  }
  const bool counts = condition.kind == Condition::Kind::kCount;
  return WaitFor<Members>(context, start, text, kMembersPath, [&](const Members& members) {
    return counts ? FindCount(condition, members) : FindMemberOrId(context, condition, members);
  });
}

Outcome RunWait(Context& context, const WaitOptions& options) {
  const Condition condition = ReadCondition(options.condition).value_or(Condition());
  const bool is_of_service = condition.kind == Condition::Kind::kService;
  if (is_of_service) {
    WarnOfFilters(context.output, filters::Names::kServices, condition.name, options.tags);
  }
  WarnOfMemberName(context.output, is_of_service ? options.member : condition.name);
  const TimePoint start = context.clock.Now();
  bool was_gone = false;
  for (bool has_waited = false;; has_waited = true) {
    Outcome outcome = WaitAtAgent(context, start, options, has_waited);
    if (outcome.ok()) return outcome;
    Failure failure = outcome.failure();
    // An agent that starts makes its socket first, and then opens it to its group.
    const bool may_open = was_gone && failure.exit == ExitCode::kNotPermitted;
    was_gone = failure.is_agent_gone;
    if (!was_gone && !may_open) return failure;
    if (!has_waited) {
      context.output.Talk("waiting up to " + FormatSpan(context.timeout) +
                          " for the agent: " + TerminalSafe(failure.what));
    }
    if (PauseForAgent(context, EndOfWait(context, start))) continue;
    if (was_gone) failure.exit = ExitCode::kUnreachable;
    return failure;
  }
}

const CommandText kWaitText = {"wait", "--for CONDITION", "wait until a condition is met",
                               R"(  muster wait --for 'count>=3' --timeout 30s
  muster wait --for alive=web-1
  muster wait --for 'service=web>=2'
  muster wait --for 'service=web>=1' --member web-2 --tag v=2
  muster wait --for failed=web-1 --timeout 1m
  muster wait --for agree
)",
                               R"(Conditions:
  count>=N          at least N members are alive or suspect; you can also use ==, <=, > and <
  service=NAME>=N   at least N instances of the service are up; you can also use ==, <=, > and <
  alive=NAME        the member is alive, not just suspect; it does not have to be known yet
  failed=NAME       the member has failed; if the name is unknown, the exit code is 3
  left=NAME         the member has left; if the name is unknown, the exit code is 3
  agree             the agent is synchronized, and its peers have the same member list
Quote a condition that contains > or <, or the shell treats it as a redirection. For the NAME of a
member, you can also use its host id or address. If the condition is not met within --timeout
(default: 10s), the exit code is 4.

With --member, the command also waits for that member to join. However, if zero instances would
meet the condition, an unknown member is an error (exit code 3).

The command also waits for an agent that is not running yet, is restarting or was killed. If no
agent responds before --timeout expires, the exit code is 5.

The result is printed on standard error. With -o json, the agent's response is printed on standard
output.
)"};

}  // namespace

CommandDef WaitCommand() {
  const auto values = std::make_shared<WaitOptions>();
  CommandDef command = {
      kWaitText,
      values,
      {{"--for", "CONDITION", "the condition to wait for, see below", &values->condition,
        Layers::kNone, true},
       {"--member", "NAME", "count only instances on the member with this name or address",
        &values->member},
       {"--tag", "K=REGEX",
        "count only instances whose tag K fully matches REGEX; K!=REGEX and !K exclude; if "
        "repeated, all must match",
        &values->tags}},
      RunWait,
      CheckWait};
  command.waits_for_agent = true;
  return command;
}

}  // namespace muster::cli
