#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/offer/audience.h"
#include "src/api/offer/query_shapes.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/query_run.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/queries.h"
#include "src/base/status_macros.h"
#include "src/wire/codec.h"

// Collects the status of all members with a built-in query.

namespace muster::api {
namespace {

class StatusQuery : public QueryRun {
 public:
  StatusQuery(Context& context, const Call& call, Duration timeout)
      : QueryRun(context, &context.queries.of_status, call,
                 {Audience::AllExceptLeft(), std::string(Queries::kSummary), "", timeout}) {
    frame_.cluster = backend().cluster();
    frame_.self = backend().self().ToHex();
  }

 private:
  void OnBegin(size_t, size_t up) override { frame_.asked = static_cast<int64_t>(up); }
  void OnResult(const core::QueryResult& result) override {
    frame_.timed_out |= QueryResultName(result.status) == kQuerySilent;
  }
  // The status and version date from the start of the query, so the status shows whether the member
  // was queried.
  Json RowJson(const Listed& listed, core::QueryResult result, TimePoint at) override {
    const core::MemberView& member = listed.member;
    MemberStatusRow row;
    static_cast<MemberReference&>(row) =
        Refer(listed.shown, member.id(), member.attributes().address);
    row.status = wire::StateName(member.state);
    row.version = member.attributes().agent;
    if (result.status == core::QueryResult::Status::kAnswered) {
      if (const auto summary = backend().parts().queries->ReadSummary(result.data)) {
        Add(*summary, at, &row);
      } else {
        result = {.status = core::QueryResult::Status::kFailed,
                  .detail = "this agent cannot parse its response"};
      }
    }
    row.result = QueryResultName(result.status);
    if (!row.load) row.detail = ResultDetail(result);
    return ToJson(std::move(row));
  }
  Json FrameJson() const override {
    ClusterStatusAnswer frame = frame_;
    frame.warning = warning();
    return ToJson(std::move(frame));
  }
  std::string rows_key() const override { return KeyOf(&ClusterStatusAnswer::members); }

  // Copies a member's summary into `row`, and adds it to the cluster's totals.
  void Add(const MemberSummary& summary, TimePoint at, MemberStatusRow* row) {
    row->started =
        FormatTime(Duration::SaturatingSub(backend().ToUnixMicros(at), summary.uptime.micros()));
    row->ready = summary.not_ready.empty();
    if (!summary.not_ready.empty()) row->not_ready = summary.not_ready;
    row->health = summary.health;
    row->members_up = summary.members_up;
    row->load =
        MemberLoad{summary.services, summary.services_up, summary.bytes_out, summary.bytes_in};
    ++frame_.answered;
    frame_.ready += summary.not_ready.empty() ? 1 : 0;
    frame_.sums.services += summary.services;
    frame_.sums.services_up += summary.services_up;
    frame_.sums.bytes_out += summary.bytes_out;
    frame_.sums.bytes_in += summary.bytes_in;
  }

  ClusterStatusAnswer frame_;
};

}  // namespace

Outcome ShowClusterStatus(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(
      const Duration timeout,
      ParseQueryTimeout(context, call.target().Find("timeout"), errors::kBadParameter));
  if (context.queries.of_status.size() >= kStatusQueriesMax) {
    return TooManyQueries({errors::kTooManyRequests,
                           absl::StrCat("the agent has reached the limit of ", kStatusQueriesMax,
                                        " concurrent requests for the status of all members"),
                           "try again in a second, or send the request to another agent"});
  }
  return QueryRun::Start(call, std::make_shared<StatusQuery>(context, call, timeout));
}

}  // namespace muster::api
