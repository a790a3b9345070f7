#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "src/api/context/change_logs.h"
#include "src/member/model/rendezvous.h"
#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

constexpr int kKeys = 100'000;

// Ids are hashes of public keys.
std::vector<model::Rendezvous::Candidate> Candidates(size_t count) {
  std::vector<model::Rendezvous::Candidate> candidates;
  for (size_t i = 1; i <= count; ++i) candidates.push_back({{Mix64(i), Mix64(~i)}});
  return candidates;
}

model::Rendezvous::Candidate OwnerOf(int key,
                                     const std::vector<model::Rendezvous::Candidate>& candidates) {
  model::Rendezvous drawing("user:" + std::to_string(key));
  for (const model::Rendezvous::Candidate& candidate : candidates) drawing.Add(candidate);
  return drawing.owner().value_or(model::Rendezvous::Candidate());
}

TEST(RendezvousTest, SharesAreWithinTenPercent) {
  const auto candidates = Candidates(32);
  std::map<model::Rendezvous::Candidate, int> keys;
  for (int key = 0; key < kKeys; ++key) ++keys[OwnerOf(key, candidates)];
  ASSERT_EQ(keys.size(), candidates.size());
  const double even = double{kKeys} / 32;
  for (const auto& [owner, count] : keys) EXPECT_NEAR(count, even, even / 10);
}

TEST(RendezvousTest, AMemberThatGoesMovesOnlyItsOwnKeys) {
  const auto all = Candidates(32);
  auto rest = all;
  rest.erase(rest.begin() + 7);
  int moved = 0;
  for (int key = 0; key < kKeys / 10; ++key) {
    const model::Rendezvous::Candidate before = OwnerOf(key, all);
    const model::Rendezvous::Candidate after = OwnerOf(key, rest);
    EXPECT_EQ(before != after, before == all[7]) << key;
    moved += before == after ? 0 : 1;
  }
  EXPECT_GT(moved, 0);
}

TEST(RendezvousTest, TheOrderOfTheCandidatesDoesNotMatter) {
  const auto candidates = Candidates(32);
  const std::vector<model::Rendezvous::Candidate> reversed(candidates.rbegin(), candidates.rend());
  for (int key = 0; key < 1000; ++key) {
    EXPECT_EQ(OwnerOf(key, candidates), OwnerOf(key, reversed));
  }
  EXPECT_FALSE(model::Rendezvous("x").owner());
}

// Agents of different releases must agree.
TEST(RendezvousTest, TheOwnerNeverChangesWithTheRelease) {
  const auto candidates = Candidates(8);
  std::string owners;
  for (int key = 0; key < 12; ++key) {
    const auto owner = std::find(candidates.begin(), candidates.end(), OwnerOf(key, candidates));
    owners += std::to_string(owner - candidates.begin());
  }
  EXPECT_EQ(owners, "217470406756");
}

class Owner : public testing::Test, protected ServiceHarness {
 protected:
  Owner() {
    backend.AddMember("n2").tags = {{"role", "db"}};
    backend.AddMember("n3").state = wire::State::kFailed;
    Advance(Duration::Seconds(60));
  }
  Json Ask(const std::string& target) { return Get("/v1/owner/" + target)->body(); }
  void Show(core::EventType type, size_t member, wire::State from) {
    core::Event event;
    event.type = type;
    event.member = backend.members[member].id;
    event.record = backend.view(member).record;
    event.from = from;
    event.to = backend.members[member].state;
    Emit(event);
    Settle();
  }
};

TEST_F(Owner, IsOneOfTheMembersThatAreUp) {
  backend.status_view.agreement.peers = 2;
  backend.status_view.agreement.differing = {{{}, {}, true}};
  const Json answer = Ask("user%2F17");
  EXPECT_EQ(answer["key"], "user/17");
  EXPECT_EQ(answer["candidates"], 2);
  EXPECT_EQ(answer["address"], nullptr);
  EXPECT_EQ(answer["peers"], 2);
  EXPECT_EQ(answer["agreeing"], 1);
  EXPECT_FALSE(answer.contains("warning"));
  for (int key = 0; key < 50; ++key) {
    EXPECT_NE(Ask(std::to_string(key))["member"]["name"], "n3") << "it has failed";
  }
  EXPECT_EQ(Ask("x?tag=role=db")["member"]["name"], "n2");
  const Json nobody = Ask("x?tag=role=cache");
  EXPECT_EQ(nobody["member"], nullptr);
  EXPECT_EQ(nobody["candidates"], 0);
  backend.doubt_now = {"cut off", "wait", {}};
  EXPECT_EQ(Ask("x")["warning"], "cut off; wait");
  EXPECT_EQ(Get("/v1/owner/x?tag==")->status(), 400);
}

TEST_F(Owner, IsOneOfTheServicesThatAreUp) {
  backend.directory.Add(backend.members[0].id, "job", 1, ServiceStatus::kDraining);
  backend.directory.Add(backend.members[1].id, "job", 2).tags = {{"shard", "7"}};
  backend.directory.Add(backend.members[1].id, "other", 3);
  const Json answer = Ask("nightly?service=job");
  EXPECT_EQ(answer["member"]["name"], "n2");
  EXPECT_EQ(answer["address"], "10.0.0.2:2");
  EXPECT_EQ(answer["candidates"], 1);
  EXPECT_EQ(Ask("nightly?service=job&tag=shard=8")["candidates"], 0);
}

TEST_F(Owner, SaysForHowLongNothingHasChanged) {
  const int64_t started = Ask("x")["settled_ms"];
  EXPECT_EQ(started, 64'000) << "since the start of the agent";
  Show(core::EventType::kMemberSuspected, 1, wire::State::kAlive);
  EXPECT_EQ(Ask("x")["settled_ms"], started) << "a suspect still owns its keys";
  Show(core::EventType::kMemberFailed, 2, wire::State::kSuspect);
  Advance(Duration::Seconds(2));
  EXPECT_EQ(Ask("x")["settled_ms"], 2000);
  EXPECT_EQ(Ask("x?tag=role=db")["settled_ms"], started + 2000) << "n3 has no such tag";
  Show(core::EventType::kMemberUpdated, 0, wire::State::kAlive);
  EXPECT_EQ(Ask("x")["settled_ms"], 2000) << "tags do not matter here";
  EXPECT_EQ(Ask("x?tag=role=db")["settled_ms"], 0) << "it may have had this tag";
  EXPECT_EQ(Ask("x?service=job")["settled_ms"], started + 2000);
}

TEST_F(Owner, AServiceThatIsNewOrGoneMovesKeys) {
  ServiceInstance job = backend.directory.Add(backend.members[1].id, "job", 2);
  hub.Publish(ServiceChange{job, std::nullopt});
  Advance(Duration::Seconds(1));
  EXPECT_EQ(Ask("x?service=job")["settled_ms"], 1000);
  EXPECT_EQ(Ask("x?service=job:2")["settled_ms"], 1000);
  for (const std::string other : {"other", "job:3"}) {
    EXPECT_EQ(Ask("x?service=" + other)["settled_ms"], 65'000) << other;
  }
  hub.Publish(ServiceChange{job, ServiceStatus::kUp});
  EXPECT_EQ(Ask("x?service=job")["settled_ms"], 1000) << "only its tags are new";
  EXPECT_EQ(Ask("x?service=job&tag=a")["settled_ms"], 0);
  job.status = ServiceStatus::kDraining;
  hub.Publish(ServiceChange{job, ServiceStatus::kUp});
  EXPECT_EQ(Ask("x?service=job")["settled_ms"], 0);
  Advance(Duration::Seconds(1));
  job.status = ServiceStatus::kDown;
  hub.Publish(ServiceChange{job, ServiceStatus::kDraining});
  EXPECT_EQ(Ask("x?service=job")["settled_ms"], 1000) << "it had lost its keys before";
}

TEST_F(Owner, OldChangesAreForgotten) {
  const ServiceInstance other = backend.directory.Add(backend.members[1].id, "other", 2);
  for (size_t i = 0; i <= CandidateLog::kMax; ++i) {
    Advance(Duration::Millis(1));
    hub.Publish(ServiceChange{other, std::nullopt});
  }
  EXPECT_EQ(Ask("x")["settled_ms"], CandidateLog::kMax) << "before that, nobody knows";
}

}  // namespace
}  // namespace muster::api
