#include "src/sim/query_checker.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/base/hash.h"

namespace muster::sim {
namespace {

constexpr std::string_view kFailureDetail = "it has failed";

// Generates text without repetition, so that a misplaced fragment is detected.
std::string QueryText(uint64_t seed, size_t bytes) {
  std::string text(bytes + sizeof seed, '\0');
  uint64_t word = Mix64(seed);
  for (size_t at = 0; at < bytes; at += sizeof word, word += 0x9e3779b97f4a7c15) {
    std::memcpy(text.data() + at, &word, sizeof word);
  }
  text.resize(bytes);
  return text;
}

// Returns the size of the response, including the detail text of a failure.
size_t AnswerBytes(const QueryChecker::Member& member) {
  return member.bytes + (member.said == QueryStatus::kFailed ? kFailureDetail.size() : 0);
}

bool HasLongAnswer(const QueryChecker::Member& member) {
  return AnswerBytes(member) > core::asking::kShortAnswerBytesMax;
}

// Returns whether the querying node is justified in reporting this status for the member.
bool IsTrueReason(QueryStatus status, const QueryChecker::Query& query,
                  const QueryChecker::Member& member, const QueryChecker::Standing& standing) {
  switch (status) {
    case QueryStatus::kGone:
      return !standing.is_up;
    case QueryStatus::kTooOld:
      return standing.level < wire::Level::kFourth && !member.has_taken;
    case QueryStatus::kRestarted:
      return standing.boot != member.boot || standing.true_boot != member.boot;
    case QueryStatus::kDropped:
      return HasLongAnswer(member) && query.long_bytes > core::asking::kLongAnswersBytesMax;
    case QueryStatus::kRunning:
      return standing.is_up && member.has_taken;
    default:
      return standing.is_up;
  }
}

}  // namespace

std::string QueryChecker::Name(int number) { return absl::StrCat(number); }

std::string QueryChecker::Payload(int number, size_t bytes) {
  return QueryText(static_cast<uint64_t>(number), bytes);
}

core::QueryResult QueryChecker::Answer(int number, const HostId& member, QueryStatus status,
                                       size_t bytes) {
  const uint64_t seed = HashCombine(member.Hash(), static_cast<uint64_t>(number));
  core::QueryResult answer{.status = status};
  if (status != QueryStatus::kNoHandler) answer.data = QueryText(seed, bytes);
  if (status == QueryStatus::kFailed) {
    answer.detail = kFailureDetail;
    answer.exit_code = static_cast<uint32_t>(seed % 256);
  }
  return answer;
}

void QueryChecker::Report(TimePoint at, Rule rule, int number, const HostId& member,
                          std::string_view what) {
  checkers_.ObserveQueryFault(
      at, rule, absl::StrCat("query ", number, " at ", member.ToHex(), ": ", std::string(what)));
}

// ---- The asking host ----

int QueryChecker::ObserveBegin(Query query) {
  queries_.push_back(std::move(query));
  return count() - 1;
}

bool QueryChecker::IsOpen(TimePoint at, int number) {
  if (number >= 0 && !At(number).is_over) return true;
  Report(at, Rule::kQueryEnd, number, HostId(), "a report arrived for a query that is not open");
  return false;
}

void QueryChecker::ObserveResult(TimePoint at, TimePoint local, int number,
                                 const core::QueryReport& report, const Standing& standing) {
  if (!IsOpen(at, number)) return;
  const auto fault = [&](Rule rule, std::string_view what) {
    Report(at, rule, number, report.member, what);
  };
  Query& query = At(number);
  const auto found = query.members.find(report.member);
  if (found == query.members.end())
    return fault(Rule::kQueryEnd, "a result arrived from a member that was not queried");
  Member& member = found->second;
  if (member.result.has_value()) return fault(Rule::kQueryEnd, "a second result arrived");
  const core::QueryResult& result = report.result;
  member.result = result.status;
  ++query.results;
  if (result.status <= QueryStatus::kNoHandler) {
    const core::QueryResult given = Answer(number, report.member, result.status, member.bytes);
    if (member.said != result.status || result.data != given.data ||
        result.detail != given.detail || result.exit_code != given.exit_code) {
      fault(Rule::kQueryBytes, "the member did not send this response");
    }
  } else if (result.status >= QueryStatus::kSilent && local < query.until) {
    fault(Rule::kQueryTruth, "the member was abandoned before the timeout");
  } else if (!IsTrueReason(result.status, query, member, standing)) {
    fault(Rule::kQueryTruth,
          absl::StrCat("status ", static_cast<int>(result.status), " is incorrect"));
  }
}

void QueryChecker::ObserveEnd(TimePoint at, int number) {
  if (!IsOpen(at, number)) return;
  Query& query = At(number);
  query.is_over = true;
  if (query.results == query.members.size()) return;
  Report(at, Rule::kQueryEnd, number, query.asker, "the query ended, but a member has no result");
}

void QueryChecker::ObserveDeadline(TimePoint at, TimePoint local, int number, TimePoint next) {
  const Query& query = At(number);
  const bool is_complete = query.results == query.members.size();
  if (next <= (is_complete ? local : std::max(local, query.until))) return;
  Report(at, Rule::kQueryEnd, number, query.asker,
         "the node has no timer for the end of the query");
}

// ---- A host that is asked ----

int QueryChecker::ObserveTake(TimePoint at, const HostId& member, wire::Level level,
                              const core::QueryReport& report) {
  int number = -1;
  const auto fault = [&](Rule rule, std::string_view what) {
    Report(at, rule, number, member, what);
    return -1;
  };
  if (!absl::SimpleAtoi(report.name, &number) || number < 0 || number >= count()) {
    return fault(Rule::kQueryBytes, "no member sent a query with this name");
  }
  Query& query = At(number);
  if (report.member != query.asker || report.payload != Payload(number, query.payload_bytes)) {
    return fault(Rule::kQueryBytes, "the query has a different sender or payload");
  }
  const auto found = query.members.find(member);
  if (found == query.members.end())
    return fault(Rule::kQueryOnce, "a member that was not queried accepted the query");
  if (level < wire::Level::kFourth)
    return fault(Rule::kQueryOnce, "an older version accepted the query");
  if (std::exchange(found->second.has_taken, true))
    return fault(Rule::kQueryOnce, "the member accepted the query twice");
  return number;
}

void QueryChecker::ObserveAnswer(int number, const HostId& member,
                                 const core::QueryResult& answer) {
  Query& query = At(number);
  Member& answering = query.members.at(member);
  answering.said = answer.status;
  answering.bytes = answer.data.size();
  if (HasLongAnswer(answering)) query.long_bytes += AnswerBytes(answering);
}

}  // namespace muster::sim
