#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "src/api/context/stream.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class Streams : public testing::Test, protected ServiceHarness {
 protected:
  Streams() { backend.AddMember("n2"); }
  ExchangePtr Accepting(const std::string& type) {
    return OpenEvents("", "", Caller::kOwner, type);
  }
  void Fail(size_t member) {
    core::Event event;
    event.type = core::EventType::kMemberFailed;
    event.member = backend.members[member].id;
    event.from = wire::State::kSuspect;
    event.to = wire::State::kFailed;
    backend.members[member].state = event.to;
    event.version = ++backend.table_version;
    Emit(event);
  }
};

TEST_F(Streams, BeginWithHelloAndTheMembers) {
  backend.AddMember("gone").state = wire::State::kPruned;
  const auto stream = OpenEvents();
  EXPECT_EQ(stream->content_type, "application/jsonl");
  const std::vector<Json> lines = ReadEvents(stream);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_EQ(lines[0]["type"], "hello");
  EXPECT_EQ(lines[0]["id"], "3-0");
  EXPECT_EQ(lines[0]["self"], backend.members[0].id.ToHex());
  EXPECT_EQ(lines[0]["cluster"], "blue");
  EXPECT_EQ(lines[0]["version"], std::to_string(backend.table_version));
  ASSERT_EQ(lines[0]["members"].size(), 2u);
  EXPECT_EQ(lines[0]["members"][1]["name"], "n2");
}

TEST_F(Streams, CarryAnEventTheMomentItHappens) {
  const auto stream = OpenEvents();
  stream->Read();
  Fail(1);
  EXPECT_EQ(stream->wakes, 1);
  const std::vector<Json> lines = ReadEvents(stream);
  ASSERT_EQ(lines.size(), 1u);
  EXPECT_EQ(lines[0]["type"], "member.failed");
  EXPECT_EQ(lines[0]["id"], "3-1");
  EXPECT_EQ(lines[0]["member"]["name"], "n2");
  EXPECT_EQ(lines[0]["version"], std::to_string(backend.table_version));
}

TEST_F(Streams, ServerSentEventsUnlessAskedForLines) {
  for (const char* accept : {"", "*/*", "text/event-stream"}) {
    const auto stream = Accepting(accept);
    EXPECT_EQ(stream->content_type, "text/event-stream; charset=utf-8");
    EXPECT_TRUE(stream->Read().starts_with("id: 3-0\nevent: hello\ndata: {")) << accept;
  }
  for (const char* accept : {"application/jsonl", "text/html, application/x-ndjson;q=0.9"}) {
    EXPECT_EQ(Accepting(accept)->content_type, "application/jsonl");
  }
}

TEST_F(Streams, FrameTheirEventsInPiecesOfAnySize) {
  const auto sent = Accepting("");
  const auto lines = OpenEvents();
  sent->Read();
  lines->Read();
  Fail(1);
  const std::string data = backend.past.events[0].data;
  EXPECT_EQ(sent->Read(1), "id: 3-1\nevent: member.failed\ndata: " + data + "\n\n");
  EXPECT_EQ(lines->Read(1), data + "\n");
  Advance(Limits().heartbeat);
  EXPECT_EQ(lines->Read(), " ") << "a blank between two lines says nothing in JSON";
}

TEST_F(Streams, WakeOnlyClientsThatWaitAndGiveAllThatFitsAtOnce) {
  const auto stream = OpenEvents();
  Fail(1);
  EXPECT_EQ(stream->wakes, 0) << "it has not read yet";
  stream->Read();
  Fail(1);
  Fail(1);
  EXPECT_EQ(stream->wakes, 1);
  std::string buffer(4096, '\0');
  buffer.resize(stream->source->Read(buffer.data(), buffer.size()));
  EXPECT_EQ(std::ranges::count(buffer, '\n'), 2);
}

TEST_F(Streams, InternalEventsHaveNoPlace) {
  const auto stream = OpenEvents();
  stream->Read();
  core::Event internal;
  internal.type = core::EventType::kRefutedSelf;
  Emit(internal);
  Fail(1);
  EXPECT_EQ(ReadEvents(stream)[0]["id"], "3-1");
}

TEST_F(Streams, FilterByType) {
  const auto stream = OpenEvents("?type=member.joined,self.health");
  stream->Read();
  Fail(1);
  EXPECT_EQ(stream->Read(), "");
  core::Event event;
  event.type = core::EventType::kSelfHealth;
  event.value = 2;
  Emit(event);
  EXPECT_EQ(ReadEvents(stream)[0]["health"], 2);
  EXPECT_EQ(OpenEvents("?type=member.died")->code(), "bad_request");
}

TEST_F(Streams, SignsOfLifeOnlyWhileSomebodyListens) {
  EXPECT_TRUE(service.NextDeadline().is_never());
  const auto stream = Accepting("");
  stream->Read();
  Advance(Limits().heartbeat);
  EXPECT_EQ(stream->Read(), ":\n\n");
  stream->source.reset();
  Advance(Limits().heartbeat);
  EXPECT_TRUE(service.NextDeadline().is_never()) << "an idle agent sleeps";
}

TEST_F(Streams, AreNotWokenByEventsOfOthers) {
  const auto users = OpenEvents("?type=user");
  const auto third = OpenEvents("?name=n3");
  const auto second = OpenEvents("?name=n2");
  for (const auto& stream : {users, third, second}) stream->Read();
  Fail(1);
  EXPECT_EQ(users->wakes + third->wakes, 0);
  EXPECT_EQ(second->wakes, 1);
}

TEST(StreamLimits, ABrokenDiskEndsASlowStream) {
  ServiceHarness harness;
  harness.hub.set_backlog({.events_max = 2});
  harness.backend.past.read_status = absl::UnavailableError("the disk is broken");
  const auto stream = harness.Get("/v1/events");
  core::Event event;
  event.type = core::EventType::kAgreement;
  for (int i = 0; i < 3; ++i) harness.Emit(event);
  stream->Read();
  harness.Settle();
  const std::string text = stream->Read();
  EXPECT_NE(text.find("event: reset\n"), std::string::npos) << text;
  EXPECT_NE(text.find("the disk is broken"), std::string::npos) << text;
  EXPECT_TRUE(stream->source->finished());
}

TEST_F(Streams, StopEndsThem) {
  const auto stream = OpenEvents();
  stream->Read();
  service.Stop();
  EXPECT_EQ(stream->wakes, 1);
  EXPECT_EQ(stream->Read(), "");
  EXPECT_TRUE(stream->source->finished());
  const auto late = Get("/v1/members");
  EXPECT_EQ(late->status(), 503);
  EXPECT_EQ(late->code(), "unavailable");
}

}  // namespace
}  // namespace muster::api
