#include "src/api/schema/queries.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/offer/audience.h"
#include "src/api/offer/query_shapes.h"
#include "src/api/requests/drafts.h"
#include "src/api/requests/query_run.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/user_event.h"
#include "src/member/filters/syntax.h"

// POST /v1/queries: sends a user's query to the selected members.

namespace muster::api {
namespace {

class UserQuery : public QueryRun {
 public:
  UserQuery(Context& context, const Call& call, Order order)
      : QueryRun(context, &context.queries.of_users, call, std::move(order)),
        counts_(context.queries) {}

 private:
  void OnBegin(size_t members, size_t) override {
    ++counts_.asked;
    frame_.name = order().name;
    frame_.asked = static_cast<int64_t>(members);
  }
  void OnResult(const core::QueryResult& result) override {
    const std::string_view word = QueryResultName(result.status);
    ++counts_.results[word];
    frame_.answered += word == kQueryAnswered ? 1 : 0;
    frame_.timed_out |= word == kQuerySilent;
  }
  Json RowJson(const Listed& member, core::QueryResult result, TimePoint at) override {
    QueryResultAnswer row = ResultShape(std::move(result));
    row.member = {member.shown, member.member.id().ToHex()};
    row.after_ms = static_cast<double>((at - began()).micros()) / 1000;
    return ToJson(std::move(row));
  }
  Json FrameJson() const override {
    QueryAnswer frame = frame_;
    frame.warning = warning();
    return ToJson(std::move(frame));
  }
  std::string rows_key() const override { return KeyOf(&QueryAnswer::results); }

  OpenQueries& counts_;
  QueryAnswer frame_;
};

// Describes the first filter that can never match. An unknown exact name is an error instead.
std::string AudienceWarning(const std::vector<std::string>& tags,
                            const std::vector<std::string>& members) {
  for (const std::string& tag : tags) {
    if (std::string warning = filters::TagWarning(tag); !warning.empty()) return warning;
  }
  for (const std::string& member : members) {
    if (member.find_first_of("*?[") == std::string::npos) continue;
    std::string warning = filters::GlobWarning(filters::Names::kMembers, member);
    if (!warning.empty()) return warning;
  }
  return "";
}

absl::StatusOr<QueryRun::Order> ParseUserQuery(const Context& context, const Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const bool is_stream, call.target().Flag("stream"));
  MUSTER_ASSIGN_OR_RETURN(auto request, ReadRequest<QueryRequest>(call.request().body));
  if (!IsEventName(request.name)) {
    return Error(
        errors::kBadField,
        absl::StrCat("query name '", request.name.substr(0, 100), "' must consist of 1 to ",
                     UserEvent::kNameBytesMax, " letters, digits or the characters -._:/"),
        "use a name such as app.version");
  }
  // Reject an empty list, so that a script whose selection is empty does not query all members.
  if (request.members && request.members->empty()) {
    return Error(errors::kBadField, "the field 'members' is an empty list",
                 "name a member, or omit the field to query all members");
  }
  MUSTER_ASSIGN_OR_RETURN(std::string payload,
                          QueryPayloadOf(std::move(request.payload), request.payload_base64));
  const std::string* const timeout_text = request.timeout ? &*request.timeout : nullptr;
  MUSTER_ASSIGN_OR_RETURN(const Duration timeout,
                          ParseQueryTimeout(context, timeout_text, errors::kBadField));
  const std::vector<std::string> none;
  MUSTER_ASSIGN_OR_RETURN(
      Audience audience, Audience::Of(request.tags.value_or(none), request.members.value_or(none)));
  call.exchange()->WarnOfFilter(
      AudienceWarning(request.tags.value_or(none), request.members.value_or(none)));
  return QueryRun::Order{std::move(audience), std::move(request.name), std::move(payload), timeout,
                         is_stream};
}

}  // namespace

Outcome AskMembers(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(QueryRun::Order order, ParseUserQuery(context, call));
  if (context.queries.of_users.size() >= kUserQueriesMax) {
    ++context.queries.refused;
    return TooManyQueries(
        {errors::kTooManyRequests,
         absl::StrCat("the agent has reached the limit of ", kUserQueriesMax, " open queries"),
         "try again in a second, or send the query through another agent"});
  }
  return QueryRun::Start(call, std::make_shared<UserQuery>(context, call, std::move(order)));
}

}  // namespace muster::api
