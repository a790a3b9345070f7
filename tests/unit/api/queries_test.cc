#include "src/api/schema/queries.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/context/lazy_answer.h"
#include "src/api/offer/audience.h"
#include "src/api/offer/query_shapes.h"
#include "src/api/requests/query_run.h"
#include "tests/unit/api/fakes.h"
#include "tests/unit/api/http_fixture.h"

namespace muster::api {
namespace {

using Became = core::QueryResult::Status;

// The members are n1 (this one), web-2, web-1 and db-1.
class AskingTest : public testing::Test, protected ServiceHarness {
 protected:
  AskingTest() {
    backend.AddMember("web-2").tags = {{"role", "web"}};
    backend.AddMember("web-1").tags = {{"role", "web"}, {"zone", "a"}};
    backend.AddMember("db-1").tags = {{"role", "db"}};
  }
  // `more` has additional JSON fields, each preceded by a comma.
  ExchangePtr Ask(const std::string& more = "", const std::string& query = "") {
    return Call("POST", "/v1/queries" + query, R"({"name": "version")" + more + "}");
  }
  FakeQueries::Asked& last() { return backend.asking.asked.back(); }
  void Result(size_t member, const core::QueryResult& result) {
    last().listener.on_result(backend.members[member].id, result);
  }
  void AnswerAll(const std::string& data) {
    for (const HostId& id : last().query.members) last().listener.on_result(id, {.data = data});
    last().listener.on_end();
  }
  std::string AskedBy(const std::string& more) {
    const ExchangePtr call = Ask(more);
    if (call->answered()) return absl::StrCat(call->status(), " ", call->message());
    std::string names;
    for (const HostId& id : last().query.members) names += backend.NameOf(id) + " ";
    return names;
  }
};

TEST_F(AskingTest, TheResponseIsSentAtTheEndWithResultsSortedByMemberName) {
  const ExchangePtr call = Ask(R"(, "payload": "x", "members": ["web-*"], "timeout": "2s")");
  EXPECT_EQ(last().query.name, "version");
  EXPECT_EQ(last().query.payload, "x");
  EXPECT_EQ(last().query.timeout, Duration::Seconds(2));
  Advance(Duration::Micros(1500));
  Result(1, {.data = "1.4\n"});
  Advance(Duration::Millis(2));
  Result(2, {.status = Became::kFailed, .data = "\xff", .detail = "no disk", .exit_code = 3});
  EXPECT_FALSE(call->answered());
  last().listener.on_end();
  EXPECT_EQ(call->content_type, "application/json");
  EXPECT_EQ(call->Read(7),
            R"({"name":"version","asked":2,"answered":1,"timed_out":false,"results":[)"
            R"({"member":{"name":"web-1","id":"00000003000000000000000000000003"},)"
            R"("result":"failed","payload_base64":"/w==","exit_code":3,"detail":"no disk",)"
            R"("after_ms":3.5},)"
            R"({"member":{"name":"web-2","id":"00000002000000000000000000000002"},)"
            R"("result":"answered","payload":"1.4\n","after_ms":1.5}]})"
            "\n");
  EXPECT_TRUE(call->source->finished());
}

TEST_F(AskingTest, AStreamHasEachResultAsItComesAndThenTheCounts) {
  const ExchangePtr call = Ask(R"(, "tags": ["role=web"], "timeout": "1m")", "?stream=1");
  EXPECT_EQ(call->content_type, "application/jsonl");
  EXPECT_EQ(call->Read(), "");
  Advance(Duration::Seconds(10));
  EXPECT_EQ(call->Read(), " ");
  Result(1, {});
  EXPECT_EQ(call->wakes, 2);
  EXPECT_EQ(ReadEvents(call).at(0)["member"]["name"], "web-2");
  Result(2, {.status = Became::kRunning});
  backend.doubt_now.finding = "this agent is cut off";
  last().listener.on_end();
  const std::vector<Json> lines = ReadEvents(call);
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_EQ(lines[0]["result"], "silent");
  EXPECT_EQ(
      DumpJson(lines[1]),
      R"({"name":"version","asked":2,"answered":1,"timed_out":true,"results":[],"warning":")" +
          backend.warning() + "\"}");
  EXPECT_TRUE(call->source->finished());
}

TEST(QueryShapes, EachStatusHasAResultNameAndItsOwnDetail) {
  const std::tuple<Became, std::string, std::string> cases[] = {
      {Became::kFailed, "failed", "handler failed"},
      {Became::kNoHandler, "no_handler", "[[handler]]"},
      {Became::kTooOld, "too_old", "upgrade"},
      {Became::kGone, "gone", "failed, left"},
      {Became::kRestarted, "gone", "restarted"},
      {Became::kDropped, "dropped", "16 MiB in total; query fewer members"},
      {Became::kSilent, "silent", "it did not respond before the timeout"},
      {Became::kBusy, "silent", "too many"},
      {Became::kRunning, "silent", "accepted the query"},
      {Became::kInTransit, "silent", "still in transit"},
  };
  for (const auto& [status, word, detail] : cases) {
    const QueryResultAnswer row = ResultShape({.status = status});
    EXPECT_EQ(row.result, word);
    EXPECT_NE(row.detail.value_or("").find(detail), std::string::npos) << detail;
    EXPECT_EQ(row.payload.has_value(), status == Became::kFailed) << detail;
    EXPECT_FALSE(row.exit_code);
  }
  EXPECT_EQ(ResultDetail({.status = Became::kFailed, .exit_code = 7}),
            "its handler exited with code 7");
  EXPECT_FALSE(ResultShape({.detail = "odd"}).detail);
}

TEST_F(AskingTest, FiltersSelectLiveMembersWithoutDuplicates) {
  backend.AddMember("web-3").state = wire::State::kSuspect;
  backend.AddMember("web-4").state = wire::State::kAway;
  backend.AddMember("web-5").state = wire::State::kFailed;
  EXPECT_EQ(AskedBy(""), "db-1 n1 web-1 web-2 web-3 ");
  EXPECT_EQ(last().query.timeout, kQueryTimeout);
  EXPECT_EQ(AskedBy(R"(, "tags": ["role=web|db", "zone"])"), "web-1 ");
  EXPECT_EQ(AskedBy(R"(, "members": ["web-[15]", "web-1", "n1", "n1",
                                     "00000003000000000000000000000003"])"),
            "n1 web-1 ");
  EXPECT_EQ(AskedBy(R"(, "members": ["db-1", "web-2"], "tags": ["role=db"])"), "db-1 ");
  EXPECT_EQ(AskedBy(R"(, "members": ["web-1", "web-9"])"), "404 no member named 'web-9'");
  EXPECT_EQ(AskedBy(R"(, "members": ["web-[45]"])"), "404 no live member has the name 'web-[45]'");
  EXPECT_EQ(AskedBy(R"(, "tags": ["role=mail"])"), "404 no live member has the tag 'role=mail'");
}

TEST_F(AskingTest, ANamedMemberThatIsNotUpIsReportedAsGone) {
  backend.members[3].state = wire::State::kFailed;
  const Json answer = ParseJson(Ask(R"(, "members": ["db-1"])")->Read()).value();
  EXPECT_TRUE(backend.asking.asked.empty());
  EXPECT_EQ(answer["asked"], 1);
  EXPECT_EQ(answer["timed_out"], false);
  EXPECT_EQ(answer["results"][0]["result"], "gone");
  EXPECT_EQ(answer["results"][0]["detail"], "it was not queried, because its status is failed");
  const ExchangePtr stream = Ask(R"(, "members": ["db-1", "n1"])", "?stream=1");
  EXPECT_EQ(ReadEvents(stream).at(0)["result"], "gone");
  AnswerAll("");
  EXPECT_EQ(ReadEvents(stream).at(1)["asked"], 2);
}

TEST_F(AskingTest, BadInputNeverReachesTheCore) {
  const std::pair<std::string, std::string> cases[] = {
      {R"(, "timeout": "0s")", "400 timeout '0s' is not"},
      {R"(, "timeout": "601s")", "400 timeout '601s' is not"},
      {R"(, "timeout": "soon")", "400 timeout 'soon' is not"},
      {R"(, "members": [])", "400 the field 'members' is an empty list"},
      {R"(, "members": "n1")", "400 the field 'members' must be an array"},
      {R"(, "members": ["["])", "400 members: bad pattern '['"},
      {R"(, "tags": ["a=*"])", "400 tag: bad pattern '*'"},
      {R"(, "payload": "", "payload_base64": "")", "400 send either"},
      {R"(, "payload_base64": "?")", "400 payload_base64 is not"},
      {R"(, "payload": ")" + std::string(kQueryBytesMax + 1, 'x') + "\"",
       "413 the payload has 65537 bytes; at most 65536"},
  };
  for (const auto& [more, error] : cases) EXPECT_EQ(AskedBy(more).substr(0, error.size()), error);
  for (const std::string& name :
       {std::string(), std::string(Queries::kSummary), std::string(65, 'a')}) {
    EXPECT_EQ(Call("POST", "/v1/queries", R"({"name": ")" + name + "\"}")->status(), 400) << name;
  }
  EXPECT_EQ(Ask("", "?stream=maybe")->status(), 400);
  EXPECT_TRUE(backend.asking.asked.empty());
}

TEST_F(AskingTest, TheLargestPayloadFitsABodyInAnyForm) {
  const Json body = {{"name", "a"}, {"payload", std::string(kQueryBytesMax, '\1')}};
  EXPECT_LE(DumpJson(body).size(), Limits().body_bytes_max);
  EXPECT_FALSE(Call("POST", "/v1/queries", DumpJson(body))->answered());
  EXPECT_EQ(last().query.payload.size(), kQueryBytesMax);
}

TEST_F(AskingTest, AQueryHoldsItsSlotUntilTheClientHasReadItOrDisconnects) {
  std::vector<ExchangePtr> calls;
  for (size_t i = 0; i < kUserQueriesMax; ++i) {
    calls.push_back(Ask());
    AnswerAll("x");
  }
  const ExchangePtr refused = Ask();
  EXPECT_EQ(refused->status(), 429);
  EXPECT_EQ(refused->answer->retry_after, "1");
  EXPECT_FALSE(Get("/v1/status/all")->answered()) << "it has places of its own";
  calls[0]->Read();
  calls[0] = Ask();
  EXPECT_FALSE(calls[0]->answered());
  EXPECT_EQ(Ask()->status(), 429);
  calls[0]->Deliver();
  EXPECT_TRUE(last().handle.expired());
  EXPECT_FALSE(Ask()->answered());
}

TEST_F(AskingTest, ARejectedQueryHoldsNoSlot) {
  backend.asking.refusal = Error(errors::kBusy, "no lane");
  const ExchangePtr call = Ask("", "?stream=1");
  EXPECT_EQ(call->status(), 429);
  EXPECT_EQ(call->answer->retry_after, "1");
  EXPECT_EQ(service.context().queries.size(), 0u);
}

TEST_F(AskingTest, AHeartbeatDetectsADisconnectedClientAndCancelsItsQuery) {
  const ExchangePtr call = Ask(R"(, "timeout": "10m")");
  Advance(Duration::Seconds(10));
  EXPECT_FALSE(last().handle.expired());
  call->vanished = true;
  Advance(Duration::Seconds(10));
  EXPECT_TRUE(last().handle.expired());
}

TEST_F(AskingTest, AnAgentShutdownEndsAStreamWithoutItsSummaryLine) {
  const ExchangePtr ended = Ask("", "?stream=1");
  AnswerAll("x");
  const ExchangePtr open = Ask("", "?stream=1");
  Result(0, {});
  service.Stop();
  EXPECT_TRUE(last().handle.expired());
  EXPECT_EQ(ReadEvents(open).size(), 1u);
  EXPECT_TRUE(open->source->finished());
  EXPECT_EQ(ReadEvents(ended).back()["answered"], 4);
}

TEST_F(AskingTest, ALargeQuerySelectsMembersAndWritesResultsIncrementally) {
  for (int i = 0; i < 2000; ++i) backend.AddMember(absl::StrCat("m", i));
  const auto call = std::make_shared<FakeExchange>("POST", "/v1/queries");
  call->sent.body = R"({"name": "version"})";
  backend.tick = Duration::Micros(10);
  service.HandleRequest(call);
  service.Run(backend.time);
  EXPECT_TRUE(backend.asking.asked.empty());
  Settle();
  AnswerAll("x");
  EXPECT_EQ(ParseJson(call->Read()).value()["results"].size(), 2004u);
}

// A response that consists of ten pieces of ten bytes each.
class TenPieces : public LazyAnswer {
 public:
  using LazyAnswer::LazyAnswer;
  void End() override {}
  std::string NextPiece() override {
    return is_complete() ? "" : std::string(10, "ab"[made++ % 2]);
  }
  bool is_complete() const override { return made == 10; }
  int made = 0;
};

TEST(LazyAnswerTest, GeneratesOnlyThePiecesThatAreRead) {
  LazyAnswer::List open;
  TenPieces answer(&open, {});
  std::string text(100, ' ');
  EXPECT_EQ(answer.Read(text.data(), 15), 15u);
  EXPECT_EQ(answer.made, 2);
  answer.Beat();
  EXPECT_EQ(answer.Read(text.data() + 15, 84), 84u);
  EXPECT_EQ(text.substr(9, 12), "abbbbbbbbbba");
  EXPECT_EQ(open.size(), 1u);
  EXPECT_EQ(answer.Read(text.data(), 1), 1u);
  EXPECT_TRUE(answer.finished() && open.empty());
}

TEST_F(AskingTest, TheMetricsCountQueriesAndResults) {
  backend.asking.counts = {.answered = 5, .late = 2, .bytes = {.answering = 900}};
  const ExchangePtr call = Ask();
  Result(0, {});
  Result(1, {.status = Became::kBusy});
  const ExchangePtr status = Get("/v1/status/all");
  Result(0, {});
  const std::set<std::string> lines =
      absl::StrSplit(std::string(Get("/metrics")->answer->body), '\n');
  for (const char* line :
       {"muster_queries_asked_total 1", "muster_queries_refused_total 0", "muster_queries_open 1",
        "muster_query_programs 0", R"(muster_query_results_total{result="answered"} 1)",
        R"(muster_query_results_total{result="silent"} 1)",
        R"(muster_query_results_total{result="dropped"} 0)",
        R"(muster_query_answers_total{result="answered"} 5)",
        R"(muster_query_answers_total{result="late"} 2)",
        R"(muster_query_bytes{side="answering"} 900)",
        R"(muster_limit_used{limit="long_connections"} 2)"}) {
    EXPECT_TRUE(lines.contains(line)) << line;
  }
}

TEST_F(AskingTest, TheEventTypeQueryIsRejectedWithAHintToTheQueriesRoute) {
  for (const char* target : {"/v1/events?type=user,query", "/v1/history?type=query"}) {
    const ExchangePtr call = Get(target);
    EXPECT_EQ(call->status(), 400);
    EXPECT_NE(DumpJson(call->body()["error"]["hint"]).find("GET /v1/queries"), std::string::npos);
  }
}

class AskingOverHttp : public Http {
 protected:
  std::unique_ptr<RawClient> Ask() {
    Begin();
    auto client = Connect();
    client->Send(
        "POST /v1/queries HTTP/1.1\r\nHost: a\r\nContent-Length: 12\r\n\r\n"
        R"({"name":"a"})");
    EXPECT_TRUE(loop_.RunUntil([this] { return !harness_->backend.asking.asked.empty(); }));
    return client;
  }
};

TEST_F(AskingOverHttp, AClientThatHangsUpCancelsItsQuery) {
  Ask()->Hangup();
  EXPECT_TRUE(
      loop_.RunUntil([this] { return harness_->backend.asking.asked[0].handle.expired(); }));
  EXPECT_EQ(harness_->service.context().queries.size(), 0u);
}

TEST_F(AskingOverHttp, AWaitingClientLearnsThatTheAgentStops) {
  const auto client = Ask();
  End();
  EXPECT_NE(client->ReadAll().find("agent_stopping"), std::string::npos);
}

}  // namespace
}  // namespace muster::api
