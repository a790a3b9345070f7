#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/context/lazy_answer.h"
#include "src/api/offer/pattern.h"
#include "src/api/offer/queries.h"
#include "src/api/offer/query_shapes.h"
#include "src/api/requests/drafts.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/queries.h"
#include "src/base/status_macros.h"

// The routes that deliver queries to local applications, and accept their responses.

namespace muster::api {
namespace {

// Limits the queries that a client has not read yet. Each counts as its payload plus the overhead.
constexpr size_t kUnreadQueryBytesMax = size_t{4} << 20;
constexpr size_t kUnreadQueryOverhead = 512;
constexpr int64_t kExitCodeMax = 255;

// Streams queries to one client, which handles the matching query names until the stream ends.
class QueryFeed : public LazyAnswer {
 public:
  QueryFeed(Context& context, const Call& call, Pattern name)
      : LazyAnswer(&context.queries.programs, call.exchange()),
        backend_(context.backend),
        handle_(backend_.parts().queries->Serve(
            std::move(name), [this](const Queries::Incoming& query) { Take(query); })) {}

  void End() override {
    has_ended_ = true;
    handle_.reset();
    unread_.clear();
    Wake();
  }

 private:
  static size_t BytesOf(const Queries::Incoming& query) {
    return query.payload.size() + kUnreadQueryOverhead;
  }

  void Take(const Queries::Incoming& query) {
    if (bytes_ + BytesOf(query) > kUnreadQueryBytesMax) {
      backend_.parts().queries->Answer(query.id,
                                       {.status = core::QueryResult::Status::kFailed,
                                        .detail = "its application is not reading queries"});
      return;
    }
    bytes_ += BytesOf(query);
    unread_.push_back(query);
    Wake();
  }

  std::string NextPiece() override {
    if (!std::exchange(has_greeted_, true)) return "{\"type\":\"hello\"}\n";
    while (!unread_.empty()) {
      bytes_ -= BytesOf(unread_.front());
      Queries::Incoming query = std::move(unread_.front());
      unread_.pop_front();
      // Skip an expired query, because its sender no longer waits for the response.
      if (query.until <= backend_.now()) continue;
      return DumpJson(ToJson(IncomingShape(backend_, std::move(query)))) + "\n";
    }
    return "";
  }
  bool is_complete() const override { return has_ended_; }

  const Backend& backend_;
  std::list<Queries::Incoming> unread_;
  size_t bytes_ = 0;  // the accounted size of `unread_`
  bool has_greeted_ = false;
  bool has_ended_ = false;
  Queries::Handle handle_;
};

absl::StatusOr<core::QueryResult> ParseQueryReply(const std::string& body) {
  MUSTER_ASSIGN_OR_RETURN(auto reply, ReadRequest<QueryReply>(body));
  const int64_t exit_code = reply.exit_code.value_or(0);
  if (exit_code < 0 || exit_code > kExitCodeMax) {
    return Error(errors::kBadField,
                 absl::StrCat("exit_code ", exit_code, " is not between 0 and ", kExitCodeMax),
                 "send 1 for a failure, and put other numbers into 'error'");
  }
  core::QueryResult result;
  if (reply.error || exit_code != 0) result.status = core::QueryResult::Status::kFailed;
  result.exit_code = static_cast<uint32_t>(exit_code);
  result.detail = std::move(reply.error).value_or("");
  if (result.detail.size() > core::asking::kQueryLabelBytesMax) {
    return Error(errors::kBadField,
                 absl::StrCat("the field 'error' has ", result.detail.size(), " bytes; at most ",
                              core::asking::kQueryLabelBytesMax, " are allowed"),
                 "shorten it, and send the full text as 'payload'");
  }
  MUSTER_ASSIGN_OR_RETURN(result.data,
                          QueryPayloadOf(std::move(reply.payload), reply.payload_base64));
  return result;
}

}  // namespace

Outcome StreamQueries(Context& context, Call& call) {
  const std::string* const name = call.target().Find("name");
  if (name == nullptr || name->empty()) {
    return Error(errors::kBadParameter,
                 "the parameter 'name' is missing; it selects the queries that you respond to",
                 "add a name or a glob, such as name=version; to send a query, use POST");
  }
  absl::StatusOr<Pattern> pattern = Pattern::Glob(*name);
  if (!pattern.ok()) return Error::Of(pattern.status()).At("name");
  call.exchange()->AnswerStream("application/jsonl",
                                std::make_shared<QueryFeed>(context, call, *std::move(pattern)));
  return kLater;
}

Outcome AnswerQuery(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(core::QueryResult result, ParseQueryReply(call.request().body));
  const std::optional<uint64_t> id = ReadIncomingId(context.backend, call.subject());
  if (id && context.backend.parts().queries->Answer(*id, std::move(result))) {
    return MakeReply(QueryReplyAnswer{call.subject()});
  }
  return Error(errors::kNoSuchQuery,
               absl::StrCat("the query '", call.subject().substr(0, 100),
                            "' is not waiting for a response: it already has one, it timed out, or "
                            "its stream has ended"),
               "respond once, before the deadline, while GET /v1/queries is open");
}

}  // namespace muster::api
