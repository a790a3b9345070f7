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
  FakeUserEvents& events_ = backend.events;
};

TEST_F(UserEventStreams, HaveTheDocumentedShape) {
  const auto stream = OpenEvents("?type=user");
  ReadEvents(stream);
  events_.Arrive("cache.drop", "{\"id\":7}", "k");
  events_.Arrive("raw", std::string("\xff\x00", 2));
  events_.ArriveGap({3, 90}, {3, 117});
  const std::vector<Json> seen = ReadEvents(stream);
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
  EXPECT_EQ(ToStreamEvent(gap).missed, 2u) << "nobody knows those of the earlier run";
}

TEST_F(UserEventStreams, BeginAtNow) {
  events_.Arrive("old");
  const auto stream = OpenEvents("");
  EXPECT_EQ(Ids(ReadEvents(stream)), "3-1") << "only hello";
  events_.Arrive("new");
  EXPECT_EQ(Ids(ReadEvents(stream)), "3-2");
}

TEST_F(UserEventStreams, FromStartBeginsAtTheOldest) {
  events_.Arrive("a");
  events_.Arrive("b");
  const auto stream = OpenEvents("?type=user&from_start=1");
  EXPECT_EQ(Ids(ReadEvents(stream)), "0-0 3-1 3-2");
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?from_start=1&name=b"))), "0-0 3-2");
  EXPECT_EQ(OpenEvents("?from_start=maybe")->code(), "bad_request");
}

TEST_F(UserEventStreams, GoOnAfterTheLastEventId) {
  for (int i = 0; i < 4; ++i) events_.Arrive("a");
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("", "3-2"))), "3-2 3-3 3-4")
      << "hello has the id of the beginning, so that a client that reconnects now loses nothing";
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("", "2-700"))), "2-700 3-1 3-2 3-3 3-4") << "an earlier run";
}

TEST_F(UserEventStreams, AnUnknownIdIsAnError) {
  const auto future = OpenEvents("", "3-1");
  EXPECT_EQ(future->status(), 404);
  EXPECT_NE(future->message().find("'3-1'"), std::string::npos) << future->message();
  const auto odd = OpenEvents("", "web-1");
  EXPECT_EQ(odd->status(), 400);
  EXPECT_NE(odd->message().find("'web-1'"), std::string::npos) << odd->message();
}

TEST_F(UserEventStreams, AMemberEventWaitsForItsTurn) {
  const auto stream = OpenEvents("");
  ReadEvents(stream);
  events_.is_writing = true;
  core::Event event;
  event.type = core::EventType::kSelfHealth;
  event.value = 2;
  Emit(event);
  EXPECT_EQ(stream->Read(), "");
  events_.Arrive("first");
  const std::vector<Json> seen = ReadEvents(stream);
  ASSERT_EQ(Ids(seen), "3-1 3-2");
  EXPECT_EQ(seen[0]["name"], "first");
  EXPECT_EQ(seen[1]["health"], 2);
}

TEST_F(UserEventStreams, HiddenEventsAreNotShown) {
  const auto stream = OpenEvents("");
  ReadEvents(stream);
  store::JournalEntry hidden;
  hidden.place = {3, 1};
  hidden.event = std::make_shared<const UserEvent>();
  hidden.is_shown = false;
  events_.listener(hidden);
  EXPECT_EQ(stream->Read(), "");
}

TEST_F(UserEventStreams, ANewCursorBeginsAtNowAndSaysSo) {
  events_.Arrive("old");
  const auto stream = OpenEvents("?type=user&cursor=web");
  const std::vector<Json> first = ReadEvents(stream);
  ASSERT_EQ(Ids(first), "3-1");
  EXPECT_EQ(first[0]["new_cursor"], true);
  events_.Arrive("new");
  EXPECT_EQ(Ids(ReadEvents(stream)), "3-2");
  const std::vector<Json> again = ReadEvents(OpenEvents("?type=user&cursor=web"));
  EXPECT_EQ(Ids(again), "3-1 3-2") << "it was not confirmed";
  EXPECT_FALSE(again[0].contains("new_cursor"));
}

TEST_F(UserEventStreams, ACursorGoesOnAfterWhatWasConfirmed) {
  OpenEvents("?cursor=web");
  for (int i = 0; i < 4; ++i) events_.Arrive("a");
  EXPECT_EQ(Call("PUT", "/v1/cursors/web", R"({"after":"3-1"})")->body()["after"], "3-1");
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=web"))), "3-1 3-2 3-3 3-4");
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=web", "3-3"))), "3-3 3-4") << "this confirms, too";
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=web", "3-2"))), "3-3 3-4")
      << "a cursor never moves back";
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=web&from_start=1"))), "3-3 3-4")
      << "only for new cursors";
}

TEST_F(UserEventStreams, ANewCursorCanBeginElsewhere) {
  for (int i = 0; i < 3; ++i) events_.Arrive("a");
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=all&from_start=1"))), "0-0 3-1 3-2 3-3");
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=moved", "3-2"))), "3-2 3-3");
  EXPECT_EQ(events_.FindCursor("moved")->after, (Sequence{3, 2}));
}

TEST_F(UserEventStreams, OverTcpACursorTakesAToken) {
  EXPECT_EQ(OpenEvents("?cursor=web", "", Caller::kLoopback)->status(), 403);
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?type=user", "", Caller::kLoopback))), "3-0");
  EXPECT_TRUE(events_.saved_cursors.empty());
  EXPECT_EQ(Ids(ReadEvents(OpenEvents("?cursor=web", "", Caller::kOtherUser))), "3-0");
  EXPECT_EQ(events_.saved_cursors.size(), 1u);
}

TEST_F(UserEventStreams, BadCursorsAreErrors) {
  EXPECT_EQ(OpenEvents("?cursor=a%20b")->status(), 400);
  events_.cursors_max = 0;
  EXPECT_EQ(OpenEvents("?cursor=web")->status(), 409) << "another try cannot help";
}

TEST_F(UserEventStreams, CursorsAreListedWithTheirReaders) {
  const auto stream = OpenEvents("?cursor=web");
  EXPECT_EQ(Get("/v1/cursors")->body()["cursors"][0]["readers"], 1);
  EXPECT_TRUE(Get("/v1/cursors")->body()["cursors"][0]["expires"].is_null());
  stream->source.reset();
  EXPECT_EQ(DumpJson(Get("/v1/cursors?name=w*")->body()),
            R"({"cursors":[{"name":"web","after":"3-0","readers":0,)"
            R"("last_read":"1970-01-01T00:00:01.000Z","expires":"1970-01-01T00:00:09.000Z"}]})");
  EXPECT_EQ(DumpJson(Get("/v1/cursors?name=db")->body()), R"({"cursors":[]})");
  EXPECT_EQ(Get("/v1/cursors?name=[a")->status(), 400);
}

TEST_F(UserEventStreams, OnlyCursorsWithoutAReaderAreRemoved) {
  for (const char* name : {"job-1", "job-a/b", "web"})
    ASSERT_TRUE(events_.SetCursor(name, {}).ok());
  const auto stream = OpenEvents("?cursor=job-3");
  EXPECT_EQ(DumpJson(Call("DELETE", "/v1/cursors/job-*")->body()),
            R"({"removed":["job-1","job-a/b"],"in_use":["job-3"]})");
  EXPECT_EQ(Call("DELETE", "/v1/cursors/job-3")->status(), 409);
  EXPECT_EQ(Call("DELETE", "/v1/cursors/job-1")->status(), 404);
  EXPECT_EQ(events_.saved_cursors.size(), 2u);
}

TEST_F(UserEventStreams, NobodyListensForNobody) {
  EXPECT_FALSE(events_.listener);
  const auto stream = OpenEvents("");
  EXPECT_TRUE(events_.listener);
  stream->source.reset();
  EXPECT_FALSE(events_.listener);
}

}  // namespace
}  // namespace muster::api
