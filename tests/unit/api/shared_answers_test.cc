#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "src/api/context/roster.h"
#include "src/api/context/topics.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

class SharedAnswers : public testing::Test, protected ServiceHarness {
 protected:
  SharedAnswers() {
    backend.AddMember("n2");
    backend.AddMember("n3");
    backend.directory.Add(backend.members[1].id, "web", 80);
    backend.directory.Add(backend.members[2].id, "db", 5432);
  }
  void AddMembers(int count) {
    for (int i = 0; i < count; ++i) backend.AddMember(absl::StrCat("m", 1000 + i));
  }
  void Announce() {
    ++backend.table_version;
    core::Event event;
    event.type = core::EventType::kMemberUpdated;
    Emit(event);
    Settle();
  }
  void SetTag(size_t member, const std::string& value) {
    backend.members[member].tags = {{"role", value}};
    Announce();
  }
  void SetStatus(size_t index, ServiceStatus status) {
    backend.directory.services[index].status = status;
    ++backend.directory.version_now;
    hub.NoteServicesChanged();
    Settle();
  }
  // `target` ends with ? or &.
  ExchangePtr WaitAfter(const std::string& target, const ExchangePtr& last) {
    return Get(target + "wait=30s&index=" + last->answer->version);
  }
  ExchangePtr Wait(const std::string& target) {
    return WaitAfter(target, Get(target + "wait=0s&index=0"));
  }
  ExchangePtr GetIfNew(const std::string& target, const ExchangePtr& last) {
    auto exchange = std::make_shared<FakeExchange>("GET", target);
    exchange->sent.if_none_match = last->answer->etag;
    return Send(exchange);
  }
  // Counts the bytes of the response to `call` that share no memory with the response to `other`.
  static size_t OwnBytes(const ExchangePtr& call, const ExchangePtr& other) {
    std::set<const char*> known;
    for (const absl::string_view chunk : other->answer->body.Chunks()) known.insert(chunk.data());
    size_t bytes = 0;
    for (const absl::string_view chunk : call->answer->body.Chunks()) {
      if (!known.contains(chunk.data())) bytes += chunk.size();
    }
    return bytes;
  }
  static std::string Names(const Json& members) {
    std::string names;
    for (const Json& member : members) names += member["name"].get<std::string>() + " ";
    return names;
  }
};

TEST_F(SharedAnswers, ReadersOfOneListShareItsResponseBuffer) {
  const std::vector<std::string> targets = {"/v1/members?", "/v1/members?tag=role&",
                                            "/v1/members/n2?", "/v1/status?", "/v1/services?"};
  std::vector<ExchangePtr> calls;
  for (const std::string& target : targets) calls.insert(calls.end(), {Wait(target), Wait(target)});
  SetTag(1, "web");
  SetStatus(0, ServiceStatus::kDown);
  for (size_t i = 0; i < targets.size(); ++i) {
    ASSERT_EQ(calls[2 * i]->status(), 200) << targets[i];
    ASSERT_EQ(calls[2 * i + 1]->status(), 200) << targets[i];
    EXPECT_EQ(OwnBytes(calls[2 * i], calls[2 * i + 1]), 0u) << targets[i];
  }
  EXPECT_EQ(OwnBytes(Get("/v1/members"), calls[0]), 0u) << "also a reader that does not wait";
  EXPECT_EQ(OwnBytes(Get("/v1/sd/prometheus"), Get("/v1/sd/prometheus")), 0u);
}

TEST_F(SharedAnswers, AChangeReserializesOnlyItsPartOfTheList) {
  AddMembers(1500);
  const auto before = Get("/v1/members");
  SetTag(700, "web");
  backend.AddMember("a");
  Announce();
  const auto after = Get("/v1/members");
  EXPECT_LT(OwnBytes(after, before), after->answer->body.size() / 4);
  const Json members = after->body()["members"];
  ASSERT_EQ(members.size(), 1504u);
  EXPECT_EQ(members[0]["name"], "a");
  EXPECT_EQ(members[698]["tags"]["role"], "web");
  service.context().topics.Clear();
  EXPECT_EQ(Get("/v1/members")->answer->body, after->answer->body) << "as if it were written anew";
}

TEST_F(SharedAnswers, PaginationIsCorrectAtBlockBoundaries) {
  AddMembers(200);
  const Json all = Get("/v1/members")->body()["members"];
  Roster roster(backend);
  while (!roster.Step()) {
  }
  ASSERT_GT(roster.blocks().size(), 1u);
  const size_t end = roster.blocks()[0].members.size();
  for (const size_t limit : {size_t{1}, end - 1, end, end + 1, all.size() - 1, all.size()}) {
    const std::string target = absl::StrCat("/v1/members?limit=", limit);
    const auto first = Get(target);
    Announce();
    const Json again = Get(target)->body();
    ASSERT_EQ(again["members"], first->body()["members"]) << limit;
    ASSERT_EQ(again["members"].size(), limit);
    ASSERT_EQ(again.contains("next_cursor"), limit < all.size());
    if (limit == all.size()) break;
    const std::string cursor = again["next_cursor"];
    EXPECT_EQ(Get("/v1/members?limit=1&cursor=" + cursor)->body()["members"][0], all[limit]);
  }
}

TEST_F(SharedAnswers, RoundTripsAreAtMostASecondOld) {
  backend.members[1].rtt = Duration::Millis(8);
  const auto first = Get("/v1/members");
  backend.members[1].rtt = Duration::Millis(16);
  EXPECT_EQ(OwnBytes(Get("/v1/members"), first), 0u);
  EXPECT_EQ(Get("/v1/members/n2")->body()["rtt_ms"], 16);
  Advance(Rosters::kRoundTripsFor);
  const auto known = GetIfNew("/v1/members", first);
  EXPECT_EQ(known->status(), 304);
  EXPECT_EQ(OwnBytes(known, first), 0u) << "nothing is written for a 304";
  EXPECT_EQ(Get("/v1/members")->body()["members"][1]["rtt_ms"], 16);
  const auto waiting = Wait("/v1/members?");
  backend.members[1].rtt = Duration::Millis(24);
  Advance(Duration::Seconds(30));
  EXPECT_EQ(waiting->body()["members"][1]["rtt_ms"], 24);
}

TEST_F(SharedAnswers, UnversionedChangesAreVisibleImmediately) {
  const Json member = Get("/v1/members")->body()["members"][0];
  const Json web = Get("/v1/services")->body()["services"][0];
  backend.clock_step_us = 3'600'000'000;
  EXPECT_NE(Get("/v1/members")->body()["members"][0]["since"], member["since"]);
  EXPECT_NE(Get("/v1/services")->body()["services"][0]["since"], web["since"]);
  backend.members[1].health = 2;
  EXPECT_EQ(Get("/v1/members")->body()["members"][1]["health"], 2);
  wire::Update awaited;
  awaited.attributes = backend.view(1).attributes();
  backend.not_back.members.assign(4, &awaited);
  EXPECT_EQ(Get("/v1/members")->body()["not_back"], 4);
}

TEST_F(SharedAnswers, ALongPollThatTimesOutReusesTheCachedResponse) {
  for (const std::string target : {"/v1/members?", "/v1/services?name=web&"}) {
    AddMembers(3);
    const auto first = Get(target + "wait=0s&index=0");
    const auto waiting = WaitAfter(target, first);
    Advance(Duration::Seconds(30));
    ASSERT_EQ(waiting->status(), 200);
    EXPECT_LT(OwnBytes(waiting, first), 200u) << "at most the frame around the items";
  }
}

TEST_F(SharedAnswers, AReaderOfOneServiceIsWokenOnlyByIt) {
  const std::string target = "/v1/services?name=web&";
  const auto first = Get("/v1/services?name=web");
  const auto waiting = WaitAfter(target, first);
  SetStatus(1, ServiceStatus::kDown);
  SetStatus(1, ServiceStatus::kUp);
  SetTag(1, "web");
  Advance(Limits().heartbeat);
  EXPECT_FALSE(waiting->answered());
  EXPECT_EQ(GetIfNew("/v1/services?name=web", first)->status(), 304);
  const auto late = WaitAfter(target, first);
  EXPECT_FALSE(late->answered()) << "it has missed nothing";
  SetStatus(0, ServiceStatus::kDraining);
  EXPECT_EQ(waiting->body()["services"][0]["status"], "draining");
  EXPECT_EQ(late->status(), 200);
  EXPECT_EQ(WaitAfter(target, first)->status(), 200) << "it has missed a change";
}

TEST_F(SharedAnswers, AReaderOfAServiceIsWokenWhenItsMemberMoves) {
  const auto waiting = Wait("/v1/services?name=web&");
  backend.members[1].address = *Address::Parse("10.9.9.9:7946");
  SetStatus(0, ServiceStatus::kUp);
  EXPECT_EQ(waiting->body()["services"][0]["address"], "10.9.9.9:80");
}

TEST_F(SharedAnswers, AReaderOfSomeMembersIsWokenOnlyByThem) {
  SetTag(1, "web");
  const std::vector<ExchangePtr> calls = {Wait("/v1/members?tag=role=web&"),
                                          Wait("/v1/members?name=n2&"), Wait("/v1/members/n2?")};
  AddMembers(300);
  backend.members[1].health = 1;
  backend.members[1].rtt = Duration::Millis(8);
  SetTag(2, "db");
  for (const ExchangePtr& call : calls) EXPECT_FALSE(call->answered()) << call->sent.target;
  SetTag(1, "db");
  for (const ExchangePtr& call : calls) EXPECT_EQ(call->status(), 200) << call->sent.target;
  EXPECT_EQ(Names(calls[0]->body()["members"]), "") << "it has left the selection";
}

TEST_F(SharedAnswers, AReaderCanWaitForAMemberThatIsNotThereYet) {
  const auto waiting = WaitAfter("/v1/members/n9?", Get("/v1/members"));
  SetTag(1, "web");
  EXPECT_FALSE(waiting->answered());
  backend.AddMember("n9");
  Announce();
  EXPECT_EQ(waiting->body()["name"], "n9");
}

TEST_F(SharedAnswers, AVersionFromAnotherListIsNeverTreatedAsCurrent) {
  Get("/v1/members?name=n2");
  SetTag(1, "for a moment");
  const auto seen = Get("/v1/members");
  backend.members[1].tags.clear();
  Announce();
  Get("/v1/members?name=n2");
  EXPECT_EQ(WaitAfter("/v1/members?name=n2&", seen)->status(), 200);
}

TEST_F(SharedAnswers, AWarningWakesReadersOfServicesOnceAndThenWithEachHeartbeat) {
  const std::string target = "/v1/services?name=web&";
  const auto waiting = Wait(target);
  backend.doubt_now = {"cut off", "wait", {}};
  Announce();
  EXPECT_EQ(waiting->body()["warning"], "cut off; wait");
  const auto next = WaitAfter(target, waiting);
  Announce();
  EXPECT_FALSE(next->answered());
  Advance(Limits().heartbeat);
  EXPECT_EQ(next->status(), 200);
}

TEST_F(SharedAnswers, CachedListsWithoutReadersAreEvicted) {
  const Topics& topics = service.context().topics;
  Get("/v1/members");
  EXPECT_TRUE(service.NextDeadline().is_never()) << "a short list is not worth a wake-up";
  const auto waiting =
      Get(absl::StrCat("/v1/members?name=n2&wait=10m&index=", backend.table_version));
  for (int i = 0; i < 2100; ++i) Get(absl::StrCat("/v1/members/x", i));
  EXPECT_LT(topics.size(), 2100u);
  Advance(Topics::kIdleFor);
  EXPECT_EQ(topics.size(), 1u);
  SetTag(1, "changed");
  EXPECT_EQ(waiting->status(), 200);
}

}  // namespace
}  // namespace muster::api
