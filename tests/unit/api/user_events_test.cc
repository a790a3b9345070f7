#include <gtest/gtest.h>

#include <string>

#include "src/api/offer/parts.h"
#include "tests/unit/api/fakes.h"

// Requests that send events, list retained ones and move cursors.

namespace muster::api {
namespace {

class UserEventRequests : public testing::Test, protected ServiceHarness {
 protected:
  ExchangePtr Post(const std::string& body) { return Call("POST", "/v1/user-events", body); }
  // Answers the oldest send.
  void Accept(size_t expected = 0, std::vector<HostId> missing = {}) {
    UserEvents::Sent sent;
    sent.result.sequence = {3, 118};
    sent.expected = expected;
    sent.missing = std::move(missing);
    Answer(sent);
  }
  void Refuse(const absl::Status& status, Duration retry_after = Duration()) {
    UserEvents::Sent sent;
    sent.result.status = status;
    sent.result.retry_after = retry_after;
    Answer(sent);
  }
  core::events::Draft& draft() { return events_.sends.front().draft; }

  FakeUserEvents& events_ = backend.events;

 private:
  void Answer(const UserEvents::Sent& sent) {
    ASSERT_FALSE(events_.sends.empty());
    const auto done = events_.sends.front().done;
    events_.sends.pop_front();
    done(sent);
    Settle();
  }
};

TEST_F(UserEventRequests, SendAnswersWithTheGlobalId) {
  const auto sent = Post(R"({"name":"cache.drop","payload":"{\"id\":7}","key":"k","retain":true})");
  EXPECT_FALSE(sent->answered()) << "first the event must be on disk";
  EXPECT_EQ(draft().name, "cache.drop");
  EXPECT_EQ(draft().payload, "{\"id\":7}");
  EXPECT_EQ(draft().key, "k");
  EXPECT_TRUE(draft().is_retained);
  EXPECT_EQ(draft().receipts, 0u);
  Accept();
  EXPECT_EQ(DumpJson(sent->body()), R"({"id":"00000001000000000000000000000001:3-118"})");
}

TEST_F(UserEventRequests, PayloadsCanBeAnyBytes) {
  Post(R"({"name":"raw","payload_base64":"/wA="})");
  EXPECT_EQ(draft().payload, std::string("\xff\x00", 2));
  Accept();
  Post(R"({"name":"raw"})");
  EXPECT_EQ(draft().payload, "");
}

TEST_F(UserEventRequests, ReceiptsNameWhoIsMissing) {
  for (int i = 2; i <= 4; ++i) backend.AddMember("n" + std::to_string(i));
  backend.members[3].state = wire::State::kFailed;
  const auto sent = Post(R"({"name":"a","wait":"all","timeout":"2s"})");
  EXPECT_EQ(draft().receipts, 3u) << "one of the four has failed";
  EXPECT_EQ(draft().patience, Duration::Seconds(2));
  backend.members[2].state = wire::State::kSuspect;
  Accept(3, {backend.members[2].id, HostId{9, 9}});
  EXPECT_EQ(
      DumpJson(sent->body()),
      R"({"id":"00000001000000000000000000000001:3-118","enough":false,"received":1,)"
      R"("expected":3,"missing":[{"name":"n3","id":"00000003000000000000000000000003",)"
      R"("address":"10.0.0.3:7946","status":"suspect"},)"
      R"({"name":"","id":"00000000000000090000000000000009","address":null,)"
      R"("status":"unknown"}],"absent":[{"name":"n4","id":"00000004000000000000000000000004",)"
      R"("address":"10.0.0.4:7946","status":"failed"}]})");
}

TEST_F(UserEventRequests, WaitIsANumberOrAShare) {
  for (int i = 2; i <= 5; ++i) backend.AddMember("n" + std::to_string(i));
  struct Case {
    const char* wait;
    size_t receipts;
    bool enough;  // if one of the five has not confirmed
  };
  for (const Case& c : {Case{"all", 5, false}, Case{"4", 4, true}, Case{"12", 5, false},
                        Case{"80%", 4, true}, Case{"81%", 5, false}, Case{"1%", 1, true}}) {
    const auto sent = Post(std::string(R"({"name":"a","wait":")") + c.wait + "\"}");
    EXPECT_EQ(draft().receipts, c.receipts) << c.wait;
    EXPECT_EQ(draft().patience, Duration::Seconds(5)) << c.wait;
    Accept(5, {backend.members[1].id});
    EXPECT_EQ(sent->body()["enough"], c.enough) << c.wait;
    EXPECT_EQ(sent->body()["received"], 4) << c.wait;
  }
}

TEST_F(UserEventRequests, AFullHistoryIsBusyWithATimeToRetry) {
  const auto sent = Post(R"({"name":"a"})");
  Refuse(absl::ResourceExhaustedError("too many events"), Duration::Millis(1200));
  EXPECT_EQ(sent->status(), 429);
  EXPECT_EQ(sent->answer->retry_after, "2");
  EXPECT_EQ(sent->message(), "too many events");
  const auto soon = Post(R"({"name":"a"})");
  Refuse(absl::ResourceExhaustedError("too many events"), Duration::Millis(5));
  EXPECT_EQ(soon->answer->retry_after, "1");
}

TEST_F(UserEventRequests, OtherRefusalsOfTheNode) {
  const auto full = Post(R"({"name":"a","key":"k","retain":true})");
  Refuse(absl::FailedPreconditionError("1,024 keys are retained already"));
  EXPECT_EQ(full->status(), 409);
  const auto keyless = Post(R"({"name":"a","retain":true})");
  Refuse(absl::InvalidArgumentError("a retained event needs a key"));
  EXPECT_EQ(keyless->status(), 400);
}

TEST_F(UserEventRequests, ThePayloadHasALimit) {
  const std::string longest(UserEvent::kPayloadBytesMax, 'x');
  Post(R"({"name":"a","payload":")" + longest + "\"}");
  EXPECT_EQ(draft().payload.size(), longest.size());
  Accept();
  const auto longer = Post(R"({"name":"a","payload":")" + longest + "x\"}");
  EXPECT_EQ(longer->status(), 413);
  EXPECT_EQ(longer->code(), "too_large");
  EXPECT_NE(longer->message().find("65537 bytes"), std::string::npos) << longer->message();
  const auto value = Post(R"({"name":"a","key":"k","retain":true,"payload":")" +
                          std::string(UserEvent::kValueBytesMax + 1, 'x') + "\"}");
  EXPECT_EQ(value->message(), "the payload has 1048577 bytes; at most 1048576 are allowed");
}

TEST_F(UserEventRequests, TheLongestPayloadFitsIntoABody) {
  // Of all characters, those below a blank need most space.
  const Json body = {{"name", std::string(64, 'n')},
                     {"payload", std::string(UserEvent::kValueBytesMax, '\x01')},
                     {"key", std::string(UserEvent::kKeyBytesMax, '\x01')},
                     {"retain", true},
                     {"wait", "100%"},
                     {"timeout", "600s"}};
  EXPECT_LE(DumpJson(body).size(), Limits().large_body_bytes_max);
}

TEST_F(UserEventRequests, BadInputIsNamed) {
  struct Case {
    std::string body, part;
  };
  const std::string long_name(65, 'n');
  for (const Case& c :
       {Case{R"({"name":")" + long_name + "\"}", "1 to 64"}, Case{R"({"name":""})", "event name"},
        Case{R"({"name":"a b"})", "'a b'"}, Case{R"({"name":"\u00fc"})", "event name"},
        Case{"{\"name\":\"a\xff\"}", "not valid UTF-8"}, Case{"no json", "not JSON"},
        Case{"{}", "missing"}, Case{R"({"name":"a","colour":"red"})", "unknown"},
        Case{R"({"name":"a","payload":"x","payload_base64":"eA=="})", "not both"},
        Case{R"({"name":"a","payload_base64":"%%"})", "not valid base64"},
        Case{R"({"name":"a","wait":"most"})", "'most'"}, Case{R"({"name":"a","wait":"0"})", "'0'"},
        Case{R"({"name":"a","wait":"101%"})", "'101%'"},
        Case{R"({"name":"a","wait":""})", "wait ''"},
        Case{R"({"name":"a","wait":"all","timeout":"soon"})", "'soon'"},
        Case{R"({"name":"a","wait":"all","timeout":"2h"})", "10m"},
        Case{R"({"name":"a","timeout":"2s"})", "requires wait"}}) {
    const auto refused = Post(c.body);
    EXPECT_EQ(refused->status(), 400) << c.body;
    EXPECT_NE(refused->message().find(c.part), std::string::npos)
        << c.body << ": " << refused->message();
  }
  EXPECT_TRUE(events_.sends.empty());
}

TEST_F(UserEventRequests, RetainedEventsAreListed) {
  EXPECT_EQ(DumpJson(Get("/v1/retained")->body()), R"({"events":[]})");
  for (const char* name : {"config.a", "other"}) {
    UserEvent event;
    event.sender = backend.self();
    event.sequence = {3, 7};
    event.sent_at = TimePoint::FromMicros(2'000'000);
    event.version = 5;
    event.name = name;
    event.key = "k";
    event.payload = "on";
    events_.retained_events.push_back(std::make_shared<const UserEvent>(event));
  }
  EXPECT_EQ(Get("/v1/retained")->body()["events"].size(), 2u);
  EXPECT_EQ(DumpJson(Get("/v1/retained?name=config.*")->body()),
            R"({"events":[{"time":"1970-01-01T00:00:02.000Z","type":"user","from":{"name":"n1",)"
            R"("id":"00000001000000000000000000000001"},"name":"config.a","payload":"on",)"
            R"("key":"k","retained":true,"sequence":"3-7"}]})");
  EXPECT_EQ(Get("/v1/retained?name=[a")->status(), 400);
}

TEST_F(UserEventRequests, CursorsMoveOnlyIfTheyExist) {
  const auto unknown = Call("PUT", "/v1/cursors/web", R"({"after":"3-0"})");
  EXPECT_EQ(unknown->status(), 404);
  EXPECT_NE(unknown->message().find("'web'"), std::string::npos) << unknown->message();
  events_.Arrive("a");
  events_.Arrive("b");
  ASSERT_TRUE(events_.SetCursor("web", {3, 0}).ok());
  EXPECT_EQ(DumpJson(Call("PUT", "/v1/cursors/web", R"({"after":"3-2"})")->body()),
            R"({"after":"3-2"})");
  EXPECT_EQ(Call("PUT", "/v1/cursors/web", R"({"after":"3-1"})")->body()["after"], "3-2")
      << "never back";
  EXPECT_EQ(Call("PUT", "/v1/cursors/web", R"({"after":"3-3"})")->status(), 404);
  EXPECT_EQ(Call("PUT", "/v1/cursors/web", R"({"after":"last"})")->status(), 400);
  EXPECT_EQ(Call("PUT", "/v1/cursors/web", "{}")->status(), 400);
}

TEST_F(UserEventRequests, MetricsCountThem) {
  events_.numbers.sent = 4;
  events_.numbers.retained_keys = 2;
  backend.handler_stats.failed = 3;
  const std::string text(Get("/metrics")->answer->body);
  for (const char* line : {"muster_user_events_sent_total 4\n", "muster_retained_keys 2\n",
                           "muster_handler_runs_total{result=\"failed\"} 3\n"}) {
    EXPECT_NE(text.find(line), std::string::npos) << line << text;
  }
}

class EventBatches : public UserEventRequests {
 protected:
  ExchangePtr PostEvents(const std::string& events) {
    return Call("POST", "/v1/user-events/batch", R"({"events":[)" + events + "]}");
  }
  // Takes so many events of the oldest batch.
  void Take(size_t count, const absl::Status& refusal = absl::OkStatus()) {
    ASSERT_FALSE(events_.batches.empty());
    UserEvents::SentAll sent;
    while (sent.taken.size() < count) sent.taken.push_back({3, ++last_});
    sent.refusal.status = refusal;
    const auto done = events_.batches.front().done;
    events_.batches.pop_front();
    done(sent);
    Settle();
  }

  uint64_t last_ = 0;
};

TEST_F(EventBatches, AllAreTakenInOrder) {
  const auto sent = PostEvents(R"({"name":"a","payload":"\\"},)"
                               R"({"name":"b","payload_base64":"/w==","key":"k","retain":true})");
  const std::vector<core::events::Draft> drafts = events_.batches.at(0).drafts;
  ASSERT_EQ(drafts.size(), 2u);
  EXPECT_EQ(drafts[0].payload, "\\");
  EXPECT_EQ(drafts[1].payload, "\xff");
  EXPECT_TRUE(drafts[1].is_retained);
  EXPECT_FALSE(sent->answered());
  Take(2);
  EXPECT_EQ(DumpJson(sent->body()), R"({"ids":["00000001000000000000000000000001:3-1",)"
                                    R"("00000001000000000000000000000001:3-2"]})");
}

TEST_F(EventBatches, AWrongEventIsNamedAndEndsTheBatch) {
  const auto sent = PostEvents(R"({"name":"a"},{"name":"b","wait":"all"},{"name":"c"})");
  EXPECT_EQ(events_.batches.at(0).drafts.size(), 1u);
  Take(1);
  EXPECT_EQ(sent->status(), 400);
  EXPECT_EQ(sent->message(), "events[1]: unknown field 'wait'");
  EXPECT_EQ(sent->body()["ids"].size(), 1u);
  EXPECT_EQ(PostEvents(R"({"name":"a b"})")->body()["ids"], Json::array());
  EXPECT_EQ(PostEvents("")->message(), "the field 'events' has 0 events");
  std::string many = "{}";
  for (int i = 0; i < 1000; ++i) many += ",{}";
  EXPECT_EQ(PostEvents(many)->message(), "the field 'events' has 1001 events");
  EXPECT_EQ(Call("POST", "/v1/user-events/batch", "[]")->status(), 400);
  EXPECT_TRUE(events_.batches.empty());
}

TEST_F(EventBatches, TheRestWaitsForRoomForABoundedTime) {
  const auto sent = PostEvents(R"({"name":"a"},{"name":"b"},{"name":"c"})");
  Take(1, absl::ResourceExhaustedError("full"));
  Advance(Duration::Millis(1));
  EXPECT_EQ(events_.batches.at(0).drafts.at(0).name, "b");
  Advance(Duration::Seconds(2));
  Take(1, absl::ResourceExhaustedError("full"));
  EXPECT_EQ(sent->status(), 429);
  EXPECT_EQ(sent->body()["ids"].size(), 2u);
}

}  // namespace
}  // namespace muster::api
