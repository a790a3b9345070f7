#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/api/schema/queries.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

TEST(ClusterStatus, ListsEachMemberThatHasNotLeftAndTheTotals) {
  ServiceHarness harness;
  FakeBackend& backend = harness.backend;
  for (const char* name : {"n2", "n3", "n4", "n5"}) backend.AddMember(name);
  backend.AddMember("failed").state = wire::State::kFailed;
  backend.AddMember("left").state = wire::State::kLeft;
  backend.asking.summaries["a"] = {Duration::Seconds(2), "", 0, 5, 3, 2, 100, 10};
  backend.asking.summaries["b"] = {Duration::Seconds(4), "isolated", 8, 1, 1, 1, 50, 5};
  const auto call = harness.Get("/v1/status/all?timeout=2s");
  const FakeQueries::Asked& asked = backend.asking.asked.at(0);
  EXPECT_EQ(asked.query.name, Queries::kSummary);
  EXPECT_EQ(asked.query.timeout, Duration::Seconds(2));
  const std::vector<core::QueryResult> results = {{.data = "a"},
                                                  {.data = "b"},
                                                  {.data = "junk"},
                                                  {.status = core::QueryResult::Status::kTooOld},
                                                  {.status = core::QueryResult::Status::kSilent}};
  ASSERT_EQ(asked.query.members.size(), results.size());
  for (size_t i = 0; i < results.size(); ++i) {
    asked.listener.on_result(backend.members[i].id, results[i]);
  }
  asked.listener.on_end();
  harness.Advance(Duration::Seconds(1));

  Json answer = ParseJson(call->Read()).value();
  std::string rows;
  for (const Json& row : answer["members"]) {
    rows += row.value("name", "") + ":" + row.value("result", "") + " ";
    EXPECT_NE(row.contains("load"), row.contains("detail"));
  }
  EXPECT_EQ(rows, "failed:gone n1:answered n2:answered n3:failed n4:too_old n5:silent ");
  EXPECT_EQ(DumpJson(answer["members"][2]),
            R"({"name":"n2","id":"00000002000000000000000000000002","address":"10.0.0.2:7946",)"
            R"("status":"alive","version":"0.1.0","result":"answered",)"
            R"("started":"1970-01-01T00:00:01.000Z","ready":false,"not_ready":"isolated",)"
            R"("health":8,"members_up":1,)"
            R"("load":{"services":1,"services_up":1,"bytes_out":"50","bytes_in":"5"}})");
  answer.erase("members");
  EXPECT_EQ(DumpJson(answer),
            R"({"cluster":"blue","self":"00000001000000000000000000000001","asked":5,)"
            R"("answered":2,"ready":1,"timed_out":true,)"
            R"("sums":{"services":4,"services_up":3,"bytes_out":"150","bytes_in":"15"}})");
}

TEST(ClusterStatus, LimitsItsTimeoutAndConcurrencySeparatelyFromUserQueries) {
  ServiceHarness harness;
  EXPECT_EQ(harness.Get("/v1/status/all?timeout=11m")->status(), 400);
  const auto first = harness.Get("/v1/status/all"), second = harness.Get("/v1/status/all");
  const auto third = harness.Get("/v1/status/all");
  EXPECT_EQ(harness.backend.asking.asked.size(), kStatusQueriesMax);
  EXPECT_EQ(third->status(), 429);
  EXPECT_EQ(third->answer->retry_after, "1");
  EXPECT_FALSE(harness.Call("POST", "/v1/queries", R"({"name": "a"})")->answered());
}

}  // namespace
}  // namespace muster::api
