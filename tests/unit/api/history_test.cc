#include <gtest/gtest.h>

#include <span>
#include <string>
#include <vector>

#include "src/api/offer/event_filter.h"
#include "src/api/offer/parts.h"
#include "tests/unit/api/fakes.h"

// GET /v1/history, and streams that begin in the past.

namespace muster::api {
namespace {

class HistoryTest : public testing::Test, protected ServiceHarness {
 protected:
  HistoryTest() {
    FakeMember& member = backend.AddMember("db-2");
    member.tags = {{"role", "db"}};
  }
  void Emit(core::EventType type) {
    core::Event event;
    event.type = type;
    event.member = backend.members[1].id;
    event.record = backend.view(1).record;
    event.from = wire::State::kSuspect;
    event.to = wire::State::kFailed;
    event.reason = wire::Reason::kProcessGone;
    event.by = 1;  // n1
    event.batch = 7;
    ServiceHarness::Emit(event);
  }
  std::string Listed(const std::string& query) { return Ids(Get("/v1/history" + query)->body()); }
  // The ids of a new stream, without `hello`.
  std::string StreamedIds(const std::string& query, const std::string& last_event_id = "") {
    stream_ = OpenEvents(query, last_event_id);
    const std::vector<Json> events = ReadEvents(stream_);
    return Ids(std::span(events).subspan(1));
  }
  std::string MoreIds() { return Ids(ReadEvents(stream_)); }
  ExchangePtr stream_;
};

TEST_F(HistoryTest, HasWhatStreamsSend) {
  EXPECT_EQ(std::string(Get("/v1/history")->answer->body), "[]\n");
  Emit(core::EventType::kMemberFailed);
  const Json events = Get("/v1/history")->body();
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(DumpJson(events[0]),
            R"({"id":"3-1","time":"1970-01-01T00:00:05.000Z","type":"member.failed",)"
            R"("member":{"name":"db-2","id":"00000002000000000000000000000002",)"
            R"("address":"10.0.0.2:7946","tags":{"role":"db"}},"from":"suspect","to":"failed",)"
            R"("incarnation":"0","by":["n1"],"reason":"process gone","batch":"7",)"
            R"("version":"18"})");
}

TEST_F(HistoryTest, IsThereWithoutAnyReader) {
  Emit(core::EventType::kMemberFailed);
  hub.Publish(StoreEvent::kFailed, "no answer");
  hub.Publish(SelfEvent{"self.started", "the host restarted", 4'000'000});
  const Json events = Get("/v1/history")->body();
  ASSERT_EQ(events.size(), 3u);
  EXPECT_EQ(events[1]["type"], "store.failed");
  EXPECT_EQ(events[2]["member"]["name"], "n1");
  EXPECT_EQ(events[2]["reason"], "the host restarted");
  EXPECT_EQ(events[2]["last_ran"], "1970-01-01T00:00:04.000Z");
  EXPECT_EQ(Listed("?name=n1"), "3-3");
}

TEST_F(HistoryTest, FindsByTimeTypeNameAndNumber) {
  for (int i = 0; i < 4; ++i) {
    Emit(i % 2 == 0 ? core::EventType::kMemberFailed : core::EventType::kMemberReturned);
    backend.time += Duration::Seconds(10);  // 5 s, 15 s, 25 s, 35 s; now it is 45 s
  }
  EXPECT_EQ(Listed(""), "3-1 3-2 3-3 3-4");
  EXPECT_EQ(Listed("?since=21s"), "3-3 3-4");
  EXPECT_EQ(Listed("?since=1970-01-01T00:00:15Z&until=20s"), "3-2 3-3");
  EXPECT_EQ(Listed("?type=member.failed"), "3-1 3-3");
  EXPECT_EQ(Listed("?limit=1"), "3-4") << "the newest ones";
  EXPECT_EQ(Listed("?name=db-*&limit=2"), "3-3 3-4");
  EXPECT_EQ(Listed("?name=web-*"), "");
}

TEST_F(HistoryTest, WrongParametersAreNamed) {
  for (const std::string query :
       {"since=yesterday", "until=1", "limit=0", "limit=x", "type=x", "type=user", "name=[a"}) {
    const auto call = Get("/v1/history?" + query);
    EXPECT_EQ(call->status(), 400) << query;
    EXPECT_NE(call->message(), "") << query;
  }
  EXPECT_NE(Get("/v1/history?since=yesterday")->message().find("'yesterday'"), std::string::npos);
  backend.past.read_status = absl::UnavailableError("the disk is broken");
  EXPECT_EQ(Get("/v1/history")->status(), 503);
  EXPECT_EQ(Get("/v1/events?since=1h")->status(), 503);
}

TEST_F(HistoryTest, AStreamGoesOnAfterItsLastEvent) {
  Emit(core::EventType::kMemberFailed);
  backend.events.Arrive("deploy");
  Emit(core::EventType::kMemberReturned);
  EXPECT_EQ(StreamedIds("", "3-1"), "3-2 3-3") << "user events and others, in order";
  Emit(core::EventType::kMemberFailed);
  EXPECT_EQ(MoreIds(), "3-4");
  EXPECT_EQ(StreamedIds("?type=member.failed", "3-1"), "3-4");
  EXPECT_EQ(StreamedIds("", "2-9"), "3-1 3-2 3-3 3-4") << "of an earlier run";
}

TEST_F(HistoryTest, AStreamCanBeginInThePast) {
  for (int i = 0; i < 3; ++i) {
    Emit(core::EventType::kMemberFailed);
    backend.time += Duration::Seconds(10);
  }
  EXPECT_EQ(StreamedIds("?since=21s"), "3-2 3-3");
  Emit(core::EventType::kMemberReturned);
  EXPECT_EQ(MoreIds(), "3-4") << "without a hole or a double";
  EXPECT_EQ(StreamedIds("?since=1d"), "3-1 3-2 3-3 3-4");
  EXPECT_EQ(StreamedIds("?since=1d", "3-3"), "3-4") << "a client that reconnects";
  EXPECT_EQ(StreamedIds("?since=1s", "3-2"), "3-3 3-4") << "also what is older than that";
  EXPECT_EQ(Get("/v1/events?since=x")->status(), 400);
  EXPECT_EQ(Get("/v1/events?since=1h&cursor=web")->status(), 400);
  Advance(Limits().heartbeat);
  EXPECT_EQ(stream_->Read(), " ") << "it also gets signs of life";
}

TEST(EventText, ComesBackUnlessItIsDamaged) {
  const std::string good = R"({"id":"3-1","time":"1970-01-01T00:00:05.000Z","type":"agreement"})";
  const std::optional<StreamEvent> event = ReadStreamEvent(good);
  ASSERT_TRUE(event);
  EXPECT_EQ(event->place, (Sequence{3, 1}));
  EXPECT_EQ(event->time_us, 5'000'000);
  EXPECT_EQ(event->data, good);
  const std::optional<StreamEvent> of_service =
      ReadStreamEvent(R"({"id":"3-2","time":"1970-01-01T00:00:05.000Z","type":"service.up",)"
                      R"("member":{"name":"n1"},"service":{"name":"web"}})");
  ASSERT_TRUE(of_service);
  EXPECT_EQ(of_service->name, "n1");
  EXPECT_EQ(of_service->service, "web");
  for (size_t size = 0; size < good.size(); ++size) {
    EXPECT_FALSE(ReadStreamEvent(good.substr(0, size))) << size;
  }
  EXPECT_FALSE(ReadStreamEvent(R"({"id":"3","time":"1970-01-01T00:00:05.000Z","type":"a"})"));
  EXPECT_FALSE(ReadStreamEvent(R"({"id":"3-1","time":"today","type":"a"})"));
}

}  // namespace
}  // namespace muster::api
