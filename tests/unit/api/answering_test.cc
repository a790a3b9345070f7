#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "src/api/schema/queries.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class AnsweringTest : public testing::Test, protected ServiceHarness {
 protected:
  AnsweringTest() { backend.AddMember("n2"); }
  void Arrive(uint64_t id, const std::string& payload = "") {
    backend.asking.Arrive(
        {id, backend.members[1].id, "app.version", payload, backend.time + kQueryTimeout});
  }
  ExchangePtr Answer(const std::string& id, const std::string& body) {
    return Call("POST", "/v1/queries/" + id + "/answer", body);
  }
  bool is_taker() const { return !backend.asking.takers.back().handle.expired(); }

  const ExchangePtr stream_ = Get("/v1/queries?name=app.*");
};

TEST_F(AnsweringTest, AClientReceivesItsQueriesAndCanRespondToEachOnce) {
  EXPECT_EQ(stream_->content_type, "application/jsonl");
  EXPECT_EQ(stream_->Read(), "{\"type\":\"hello\"}\n");
  EXPECT_TRUE(backend.asking.takers.back().name.Matches("app.version"));
  Arrive(17, "\xff");
  EXPECT_EQ(stream_->wakes, 1);
  EXPECT_EQ(stream_->Read(),
            R"({"id":"3-17","time":"1970-01-01T00:00:05.000Z","type":"query",)"
            R"("from":{"name":"n2","id":"00000002000000000000000000000002"},"name":"app.version",)"
            R"("payload_base64":"/w==","deadline":"1970-01-01T00:00:10.000Z"})"
            "\n");
  EXPECT_EQ(DumpJson(Answer("3-17", R"({"payload_base64": "/g=="})")->body()), R"({"id":"3-17"})");
  EXPECT_EQ(backend.asking.answers[17].status, core::QueryResult::Status::kAnswered);
  EXPECT_EQ(backend.asking.answers[17].data, "\xfe");
  EXPECT_EQ(Answer("3-17", "{}")->body()["error"]["cause"], "no_such_query");
  Advance(Duration::Seconds(10));
  EXPECT_EQ(stream_->Read(), " ");
}

TEST_F(AnsweringTest, AMalformedIdOrOneFromAnEarlierProcessIsRejected) {
  Arrive(17);
  for (const char* id : {"2-17", "17", "3-017", "3-", "x"}) {
    EXPECT_EQ(Answer(id, "{}")->status(), 404) << id;
  }
  EXPECT_TRUE(backend.asking.answers.empty());
}

TEST_F(AnsweringTest, AnErrorOrAnExitCodeIsAFailure) {
  for (uint64_t id = 1; id <= 3; ++id) Arrive(id);
  Answer("3-1", R"({"error": "no disk", "payload": "half"})");
  Answer("3-2", R"({"exit_code": 255})");
  Answer("3-3", R"({"exit_code": 0})");
  const auto& answers = backend.asking.answers;
  EXPECT_EQ(answers.at(1).status, core::QueryResult::Status::kFailed);
  EXPECT_EQ(answers.at(1).detail + answers.at(1).data, "no diskhalf");
  EXPECT_EQ(answers.at(2).status, core::QueryResult::Status::kFailed);
  EXPECT_EQ(answers.at(2).exit_code, 255u);
  EXPECT_EQ(answers.at(3).status, core::QueryResult::Status::kAnswered);
}

TEST_F(AnsweringTest, ABadReplyLeavesTheQueryOpen) {
  Arrive(1);
  const auto reply = [](size_t error_bytes, size_t payload_bytes) {
    return DumpJson(
        {{"error", std::string(error_bytes, 'e')}, {"payload", std::string(payload_bytes, 'p')}});
  };
  const std::pair<std::string, std::string> cases[] = {
      {R"({"exit_code": 256})", "exit_code 256 is not between 0 and 255"},
      {R"({"exit_code": -1})", "exit_code -1 is not between 0 and 255"},
      {reply(257, 0), "the field 'error' has 257 bytes; at most 256 are allowed"},
      {reply(0, kQueryBytesMax + 1), "the payload has 65537 bytes; at most 65536 are allowed"},
  };
  for (const auto& [body, error] : cases) EXPECT_EQ(Answer("3-1", body)->message(), error);
  EXPECT_EQ(Answer("3-1", reply(256, kQueryBytesMax))->status(), 200);
}

TEST_F(AnsweringTest, TheStreamRequiresAValidNamePattern) {
  for (const char* query : {"", "?name=", "?name=["}) {
    EXPECT_EQ(Get(std::string("/v1/queries") + query)->status(), 400) << query;
  }
  EXPECT_EQ(Call("HEAD", "/v1/queries?name=a")->status(), 405);
  EXPECT_EQ(backend.asking.takers.size(), 1u);
}

TEST_F(AnsweringTest, QueriesFailIfTheClientDoesNotReadItsStream) {
  for (uint64_t id = 1; id <= 64; ++id) Arrive(id, std::string(kQueryBytesMax, 'x'));
  ASSERT_EQ(backend.asking.answers.size(), 1u);
  EXPECT_EQ(backend.asking.answers[64].detail, "its application is not reading queries");
  EXPECT_EQ(ReadEvents(stream_).size(), 64u);
  Arrive(65, std::string(kQueryBytesMax, 'x'));
  EXPECT_EQ(ReadEvents(stream_).at(0)["id"], "3-65");
}

TEST_F(AnsweringTest, AnExpiredQueryIsNotDelivered) {
  Arrive(1);
  Advance(kQueryTimeout);
  Arrive(2);
  EXPECT_EQ(ReadEvents(stream_).at(1)["id"], "3-2");
}

TEST_F(AnsweringTest, AClientReceivesQueriesOnlyWhileItsStreamIsOpen) {
  EXPECT_TRUE(is_taker());
  stream_->source.reset();
  EXPECT_FALSE(is_taker());
  const ExchangePtr second = Get("/v1/queries?name=a");
  second->Read();
  service.Stop();
  EXPECT_FALSE(is_taker());
  EXPECT_EQ(second->wakes, 1);
  EXPECT_TRUE(second->source->finished());
}

}  // namespace
}  // namespace muster::api
