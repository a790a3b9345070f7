#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "src/api/offer/event_shapes.h"
#include "tests/unit/api/fakes.h"

// User events in GET /v1/events.

namespace muster::api {
namespace {

class UserEventStreams : public testing::Test, protected ServiceHarness {
 protected:
  ~UserEventStreams() override {
    for (const ExchangePtr& exchange : open_) exchange->source.reset();
  }
  ExchangePtr Open(const std::string& query, const std::string& last_event_id = "",
                   Caller caller = Caller::kOwner) {
    auto exchange = std::make_shared<FakeExchange>("GET", "/v1/events" + query);
    exchange->sent.accept = "application/jsonl";
    exchange->sent.last_event_id = last_event_id;
    exchange->sent.caller = caller;
    open_.push_back(exchange);
    return Send(exchange);
  }
  // Everything that comes at once or from disk. The first event of a stream is `hello`.
  std::vector<Json> Read(const ExchangePtr& stream) {
    std::string text = stream->Read();
    while (!backend.events.later.empty()) {
      backend.events.Run();
      text += stream->Read();
    }
    std::vector<Json> events;
    for (size_t at = 0; at < text.size(); at = text.find('\n', at) + 1) {
      events.push_back(*ParseJson(text.substr(at, text.find('\n', at) - at)));
    }
    return events;
  }
  static std::string Ids(const std::vector<Json>& events) {
    std::string ids;
    for (const Json& event : events) {
      ids += (ids.empty() ? "" : " ") + event["id"].get<std::string>();
    }
    return ids;
  }
  std::vector<ExchangePtr> open_;
  FakeUserEvents& events_ = backend.events;
};

TEST_F(UserEventStreams, HaveTheDocumentedShape) {
  const auto stream = Open("?type=user");
  Read(stream);
  events_.Arrive("cache.drop", "{\"id\":7}", "k");
  events_.Arrive("raw", std::string("\xff\x00", 2));
  events_.ArriveGap({3, 90}, {3, 117});
  const std::vector<Json> seen = Read(stream);
  ASSERT_EQ(seen.size(), 3u);
  EXPECT_EQ(DumpJson(seen[0]),
            R"({"id":"3-1","time":"1970-01-01T00:00:07.000Z","type":"user",)"
            R"("from":{"name":"n2","id":"00000002000000000000000000000002"},"name":"cache.drop",)"
            R"("payload":"{\"id\":7}","key":"k","retained":false,"sequence":"9-1"})");
  EXPECT_EQ(seen[1]["payload_base64"], "/wA=");
  EXPECT_FALSE(seen[1].contains("payload"));
  EXPECT_EQ(DumpJson(seen[2]), R"({"id":"3-3","time":"1970-01-01T00:00:07.000Z","type":"gap",)"
                               R"("from":{"name":"n2","id":"00000002000000000000000000000002"},)"
                               R"("first":"3-90","last":"3-117"})");
}

TEST_F(UserEventStreams, AGapSaysHowManyEventsItHas) {
  store::JournalEntry gap;
  gap.kind = store::JournalEntry::Kind::kGap;
  gap.first = {3, 90};
  gap.last = {3, 117};
  EXPECT_EQ(ToStreamEvent(gap).missed, 28u);
  gap.last = {4, 2};
  EXPECT_EQ(ToStreamEvent(gap).missed, 1u) << "nobody knows";
}

TEST_F(UserEventStreams, BeginAtNow) {
  events_.Arrive("old");
  const auto stream = Open("");
  EXPECT_EQ(Ids(Read(stream)), "3-1") << "only hello";
  events_.Arrive("new");
  EXPECT_EQ(Ids(Read(stream)), "3-2");
}

TEST_F(UserEventStreams, FromStartBeginsAtTheOldest) {
  events_.Arrive("a");
  events_.Arrive("b");
  const auto stream = Open("?type=user&from_start=1");
  EXPECT_EQ(Ids(Read(stream)), "0-0 3-1 3-2");
  EXPECT_EQ(Ids(Read(Open("?from_start=1&name=b"))), "0-0 3-2");
  EXPECT_EQ(Open("?from_start=maybe")->code(), "bad_request");
}

TEST_F(UserEventStreams, GoOnAfterTheLastEventId) {
  for (int i = 0; i < 4; ++i) events_.Arrive("a");
  EXPECT_EQ(Ids(Read(Open("", "3-2"))), "3-2 3-3 3-4")
      << "hello has the id of the beginning, so that a client that reconnects now loses nothing";
  EXPECT_EQ(Ids(Read(Open("", "2-700"))), "2-700 3-1 3-2 3-3 3-4") << "an earlier run";
}

TEST_F(UserEventStreams, AnUnknownIdIsAnError) {
  const auto future = Open("", "3-1");
  EXPECT_EQ(future->status(), 404);
  EXPECT_NE(future->message().find("'3-1'"), std::string::npos) << future->message();
  const auto odd = Open("", "web-1");
  EXPECT_EQ(odd->status(), 400);
  EXPECT_NE(odd->message().find("'web-1'"), std::string::npos) << odd->message();
}

TEST_F(UserEventStreams, AMemberEventWaitsForItsTurn) {
  const auto stream = Open("");
  Read(stream);
  events_.is_writing = true;
  core::Event event;
  event.type = core::EventType::kSelfHealth;
  event.value = 2;
  Emit(event);
  EXPECT_EQ(stream->Read(), "");
  events_.Arrive("first");
  const std::vector<Json> seen = Read(stream);
  ASSERT_EQ(Ids(seen), "3-1 3-2");
  EXPECT_EQ(seen[0]["name"], "first");
  EXPECT_EQ(seen[1]["health"], 2);
}

TEST_F(UserEventStreams, HiddenEventsAreNotShown) {
  const auto stream = Open("");
  Read(stream);
  store::JournalEntry hidden;
  hidden.place = {3, 1};
  hidden.event = std::make_shared<const UserEvent>();
  hidden.is_shown = false;
  events_.listener(hidden);
  EXPECT_EQ(stream->Read(), "");
}

TEST_F(UserEventStreams, ANewCursorBeginsAtNowAndSaysSo) {
  events_.Arrive("old");
  const auto stream = Open("?type=user&cursor=web");
  const std::vector<Json> first = Read(stream);
  ASSERT_EQ(Ids(first), "3-1");
  EXPECT_EQ(first[0]["new_cursor"], true);
  events_.Arrive("new");
  EXPECT_EQ(Ids(Read(stream)), "3-2");
  const std::vector<Json> again = Read(Open("?type=user&cursor=web"));
  EXPECT_EQ(Ids(again), "3-1 3-2") << "it was not confirmed";
  EXPECT_FALSE(again[0].contains("new_cursor"));
}

TEST_F(UserEventStreams, ACursorGoesOnAfterWhatWasConfirmed) {
  Open("?cursor=web");
  for (int i = 0; i < 4; ++i) events_.Arrive("a");
  EXPECT_EQ(Call("PUT", "/v1/cursors/web", R"({"after":"3-1"})")->body()["after"], "3-1");
  EXPECT_EQ(Ids(Read(Open("?cursor=web"))), "3-1 3-2 3-3 3-4");
  EXPECT_EQ(Ids(Read(Open("?cursor=web", "3-3"))), "3-3 3-4") << "this confirms, too";
  EXPECT_EQ(Ids(Read(Open("?cursor=web", "3-2"))), "3-3 3-4") << "a cursor never moves back";
  EXPECT_EQ(Ids(Read(Open("?cursor=web&from_start=1"))), "3-3 3-4") << "only for new cursors";
}

TEST_F(UserEventStreams, ANewCursorCanBeginElsewhere) {
  for (int i = 0; i < 3; ++i) events_.Arrive("a");
  EXPECT_EQ(Ids(Read(Open("?cursor=all&from_start=1"))), "0-0 3-1 3-2 3-3");
  EXPECT_EQ(Ids(Read(Open("?cursor=moved", "3-2"))), "3-2 3-3");
  EXPECT_EQ(events_.FindCursor("moved")->after, (Sequence{3, 2}));
}

TEST_F(UserEventStreams, OverTcpACursorTakesAToken) {
  EXPECT_EQ(Open("?cursor=web", "", Caller::kLoopback)->status(), 403);
  EXPECT_EQ(Ids(Read(Open("?type=user", "", Caller::kLoopback))), "3-0");
  EXPECT_TRUE(events_.cursors.empty());
  EXPECT_EQ(Ids(Read(Open("?cursor=web", "", Caller::kOtherUser))), "3-0");
  EXPECT_EQ(events_.cursors.size(), 1u);
}

TEST_F(UserEventStreams, BadCursorsAreErrors) {
  EXPECT_EQ(Open("?cursor=a%20b")->status(), 400);
  events_.cursors_max = 0;
  EXPECT_EQ(Open("?cursor=web")->status(), 429);
}

TEST_F(UserEventStreams, NobodyListensForNobody) {
  EXPECT_FALSE(events_.listener);
  const auto stream = Open("");
  EXPECT_TRUE(events_.listener);
  stream->source.reset();
  EXPECT_FALSE(events_.listener);
}

}  // namespace
}  // namespace muster::api
