#include "src/api/requests/query_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/http/long_text.h"
#include "src/api/schema/queries.h"
#include "src/base/check.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/user_event.h"
#include "src/wire/codec.h"

namespace muster::api {

// The API's limits must be within those of the core, which aborts if a query exceeds them.
static_assert(kWaitMax.micros() <= core::asking::kQueryTimeMax.micros());
static_assert(kQueryBytesMax <= core::asking::kQueryBytesMax);
static_assert(UserEvent::kNameBytesMax <= core::asking::kQueryLabelBytesMax);
static_assert(kUserQueriesMax + kStatusQueriesMax + kCheckQueriesMax <= core::asking::kQueriesMax);

absl::StatusOr<Duration> ParseQueryTimeout(const Context& context, const std::string* text,
                                           const ErrorCode& code) {
  const Limits& limits = context.limits;
  Duration timeout = QueryTimeoutFor(static_cast<int64_t>(context.backend.status().up()));
  if (text == nullptr) return timeout;
  if (ParseDuration(*text, &timeout) && timeout > Duration::Zero() && timeout <= limits.wait_max) {
    return timeout;
  }
  return Error(
      code,
      absl::StrCat("timeout '", text->substr(0, 100), "' is not a positive duration of at most ",
                   FormatDuration(limits.wait_max)),
      "write a number with a unit, such as 5s");
}

Reply TooManyQueries(const Error& error) {
  Reply reply = MakeError(error);
  reply.retry_after = std::to_string(1);
  return reply;
}

QueryRun::QueryRun(Context& context, List* open, const Call& call, Order order)
    : LazyAnswer(open, call.exchange()),
      context_(context),
      backend_(context.backend),
      order_(std::move(order)) {}

Outcome QueryRun::Start(Call& call, const std::shared_ptr<QueryRun>& run) {
  run->self_ = run;
  call.exchange()->OnDone([run] { run->handle_.reset(); });
  run->context_.slices.Add(call.exchange(), [weak = run->self_] {
    const std::shared_ptr<QueryRun> self = weak.lock();
    return self == nullptr || self->Choose();
  });
  return kLater;
}

bool QueryRun::Choose() {
  const absl::StatusOr<bool> is_chosen = order_.audience.Step(backend_, &members_);
  if (is_chosen.ok() && !*is_chosen) return false;
  const absl::Status begun = is_chosen.ok() ? Begin() : is_chosen.status();
  if (!begun.ok()) {
    Unlist();
    const Error error = Error::Of(begun);
    exchange()->Answer(absl::IsResourceExhausted(begun) ? TooManyQueries(error) : MakeError(error));
  }
  return true;
}

absl::Status QueryRun::Begin() {
  began_ = backend_.now();
  warning_ = backend_.warning(standing::List::kMembers);
  core::asking::Query query{order_.name, std::move(order_.payload), {}, order_.timeout};
  for (uint32_t i = 0; i < members_.size(); ++i) {
    if (!members_[i].member.is_up()) continue;
    query.members.push_back(members_[i].member.id());
    asked_.emplace_back(query.members.back(), i);
  }
  std::ranges::sort(asked_);
  if (!asked_.empty()) {
    const auto on_result = [this](const HostId& id, core::QueryResult result) {
      const auto found = std::ranges::lower_bound(asked_, std::pair(id, uint32_t{0}));
      MUSTER_CHECK(found != asked_.end() && found->first == id);
      Take(found->second, std::move(result));
    };
    MUSTER_ASSIGN_OR_RETURN(handle_, backend_.parts().queries->Ask(
                                         std::move(query), {on_result, [this] { Finish(); }}));
  }
  OnBegin(members_.size(), asked_.size());
  results_.resize(members_.size());
  for (size_t i = 0; i < members_.size(); ++i) {
    const core::MemberView& member = members_[i].member;
    if (member.is_up()) continue;
    Take(i, {.status = core::QueryResult::Status::kGone,
             .detail = absl::StrCat("it was not queried, because its status is ",
                                    wire::StateName(member.state))});
  }
  if (order_.is_stream) exchange()->AnswerStream("application/jsonl", self_.lock());
  if (asked_.empty()) Finish();
  return absl::OkStatus();
}

void QueryRun::Take(size_t index, core::QueryResult result) {
  OnResult(result);
  results_[index] = {std::move(result), backend_.now()};
  if (order_.is_stream) unsent_.push_back(static_cast<uint32_t>(index));
  Wake();
}

void QueryRun::Finish() {
  stage_ = Stage::kEnded;
  if (std::string now = backend_.warning(standing::List::kMembers); !now.empty())
    warning_ = std::move(now);
  if (order_.is_stream) return Wake();
  if (const std::shared_ptr<Exchange> client = exchange()) {
    client->Warn(warning_);
    client->AnswerStream("application/json", self_.lock());
  }
}

IfSet<std::string> QueryRun::warning() const {
  return warning_.empty() ? IfSet<std::string>() : warning_;
}

// Checks whether the client has disconnected, which the server does not otherwise notice while a
// request over TCP is waiting.
void QueryRun::Beat() {
  if (order_.is_stream) return LazyAnswer::Beat();
  const std::shared_ptr<Exchange> client = exchange();
  if (stage_ == Stage::kAsking && client != nullptr && client->HasVanished()) End();
}

// Cancels the query. A stream still gets the results received so far, but no summary line.
void QueryRun::End() {
  handle_.reset();
  if (stage_ == Stage::kAsking) stage_ = Stage::kCut;
  Wake();
}

bool QueryRun::is_complete() const {
  return stage_ == Stage::kWritten || (stage_ == Stage::kCut && unsent_.empty());
}

std::string QueryRun::NextPiece() {
  if (is_complete()) return "";
  return order_.is_stream ? NextLine() : NextPartOfObject();
}

std::string QueryRun::RowText(size_t index) {
  Result& row = results_[index];
  return DumpJson(RowJson(members_[index], std::move(row.result), row.at));
}

std::string QueryRun::NextLine() {
  if (!unsent_.empty()) {
    const size_t index = unsent_.front();
    unsent_.pop_front();
    return RowText(index) + "\n";
  }
  if (stage_ != Stage::kEnded) return "";
  stage_ = Stage::kWritten;
  return DumpJson(FrameJson()) + "\n";
}

// Successive calls return the enclosing JSON object up to its list of rows, then each row, and then
// the rest of the object.
std::string QueryRun::NextPartOfObject() {
  const size_t part = parts_++;
  if (part > 0 && part <= members_.size()) {
    return absl::StrCat(part > 1 ? "," : "", RowText(part - 1));
  }
  const std::string frame = DumpJson(FrameJson());
  const size_t rows = PlaceOfItems(frame, rows_key());
  if (part == 0) return frame.substr(0, rows);
  stage_ = Stage::kWritten;
  return frame.substr(rows) + "\n";
}

}  // namespace muster::api
