#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/unit/api/fakes.h"

namespace muster::api {
namespace {

// A new agent whose join is deferred, because an unresponsive member has its name.
class NameWaitTest : public testing::Test, protected ServiceHarness {
 protected:
  static constexpr Duration kTolerance = Duration::Seconds(12);

  NameWaitTest() {
    backend.more_facts.tolerance = kTolerance;
    backend.status_view.join = core::JoinState::kJoining;
    backend.status_view.own.proofs.started = backend.now() - Duration::Seconds(3);
    backend.status_view.own.deferred_at = backend.now();
  }

  void EndDeferral() { backend.status_view.own.deferred_at = TimePoint::Never(); }
  ExchangePtr Retrying(const std::string& method, const std::string& target, bool retries = true) {
    auto exchange = std::make_shared<FakeExchange>(method, target);
    exchange->sent.retries = retries;
    return Send(exchange);
  }
  ExchangePtr GetAs(const std::string& user_agent, const std::string& target) {
    auto exchange = std::make_shared<FakeExchange>("GET", target);
    exchange->sent.user_agent = user_agent;
    return Send(exchange);
  }
  ExchangePtr Join() { return Call("POST", "/v1/join", R"({"addresses":["10.0.0.7"]})"); }
};

TEST_F(NameWaitTest, AReadWaitsUntilTheNameIsFreeAndItsListIsSynchronized) {
  const auto services = GetAs("curl/7.88.1", "/v1/services");
  Advance(kTolerance);
  EXPECT_FALSE(services->answered());
  EndDeferral();
  backend.status_view.join = core::JoinState::kJoined;
  backend.Meet();
  Advance(standing::kHoldMax / 2);
  EXPECT_FALSE(services->answered());
  backend.more_facts.services->is_whole = true;
  Advance(HeldReads::kLookEvery);
  ASSERT_EQ(services->status(), 200);
  EXPECT_FALSE(services->body().contains("warning"));
}

TEST_F(NameWaitTest, TheWaitEndsIfTheMemberNeverFails) {
  const auto members = GetAs("Wget/1.21.3", "/v1/members");
  const auto join = Join();
  Advance(kTolerance * 3 - Duration::Seconds(1));
  EXPECT_FALSE(members->answered() || join->answered());
  Advance(Duration::Seconds(1));
  ASSERT_TRUE(members->answered() && join->answered());
  EXPECT_TRUE(members->body().contains("warning"));
  EXPECT_EQ(join->body()["results"][0]["problem"]["cause"], "peer_busy");
  EXPECT_TRUE(Get("/v1/members")->answered());
  EXPECT_EQ(Retrying("GET", "/v1/members")->status(), 200);
}

TEST_F(NameWaitTest, TheWaitEndsIfThePeerStopsResponding) {
  const auto members = Get("/v1/members");
  EndDeferral();
  Advance(HeldReads::kLookEvery);
  EXPECT_EQ(members->status(), 200);
}

TEST_F(NameWaitTest, TheWaitEndsBeforeTheClientsTimeout) {
  auto members = std::make_shared<FakeExchange>("GET", "/v1/members");
  auto join = std::make_shared<FakeExchange>("POST", "/v1/join");
  join->sent.body = R"({"addresses":["10.0.0.7"]})";
  for (const ExchangePtr& each : {members, join}) {
    each->sent.timeout = "20s";
    Send(each);
  }
  Advance(Duration::Seconds(19));
  EXPECT_FALSE(members->answered() || join->answered());
  Advance(Duration::Millis(600));
  EXPECT_TRUE(members->answered() && join->answered());
}

TEST_F(NameWaitTest, TheClientLibrariesGetAResponseBeforeTheirTimeout) {
  const auto calls = {GetAs("", "/v1/members"), GetAs("Go-http-client/1.1", "/v1/retained"),
                      GetAs("Mozilla/5.0", "/v1/services")};
  Advance(Duration::Seconds(8));
  for (const ExchangePtr& each : calls) EXPECT_FALSE(each->answered());
  Advance(Duration::Millis(1200));
  for (const ExchangePtr& each : calls) {
    ASSERT_EQ(each->status(), 200);
    EXPECT_TRUE(each->body().contains("warning"));
  }
}

TEST_F(NameWaitTest, TheLastAttemptOfAClientIsNeitherDelayedNorRejected) {
  const auto members = Retrying("GET", "/v1/members", /*retries=*/false);
  ASSERT_EQ(members->status(), 200);
  EXPECT_TRUE(members->body().contains("warning"));
}

TEST_F(NameWaitTest, AJoinRequestKeepsANewAgentFromConcludingThatItIsAlone) {
  backend.more_facts.dials_seeds = false;
  Advance(kTolerance);
  EXPECT_EQ(StateOf(backend.facts()), standing::State::kSearching);
  EXPECT_EQ(Retrying("GET", "/v1/services")->status(), 503);
  Advance(kTolerance * 2);
  const auto services = Retrying("GET", "/v1/services");
  ASSERT_EQ(services->status(), 200);
  EXPECT_TRUE(services->body().contains("warning"));
}

TEST_F(NameWaitTest, ALateJoinRequestDoesNotDisruptAnAgentThatIsAlone) {
  backend.more_facts.dials_seeds = false;
  Advance(kTolerance);
  backend.status_view.own.deferred_at = backend.now();
  EXPECT_EQ(StateOf(backend.facts()), standing::State::kAlone);
  EXPECT_EQ(Retrying("GET", "/v1/services")->status(), 200);
}

TEST_F(NameWaitTest, AJoinThatWaitsForTheNameOutlastsItsUsualTimeout) {
  const auto join = Join();
  Advance(kTolerance);
  backend.join_result("10.0.0.7", Address::V4(0x0a000007, 7946), {});
  backend.join_done();
  EXPECT_EQ(join->body()["joined"], 1);
}

TEST_F(NameWaitTest, AClientThatRetriesIsRejectedOnlyIfItNeedsThePeers) {
  for (const char* target : {"/v1/retained", "/v1/members/n2/why", "/v1/status?wait=1s&index=0"}) {
    const auto call = Retrying("GET", target);
    ASSERT_EQ(call->status(), 503) << target;
    EXPECT_EQ(call->body()["error"]["cause"], "peer_busy") << target;
  }
  EXPECT_EQ(Retrying("GET", "/v1/status")->status(), 200);
  EXPECT_EQ(Get("/v1/status?wait=1s&index=0")->status(), 200);
}

TEST_F(NameWaitTest, ARequestJustBeforeTheJoinGets503InsteadOfAnIncompleteList) {
  auto call = std::make_shared<FakeExchange>("GET", "/v1/services");
  call->sent.retries = true;
  service.HandleRequest(call);
  EndDeferral();
  backend.Meet();
  Settle();
  EXPECT_EQ(call->status(), 503);
}

}  // namespace
}  // namespace muster::api
