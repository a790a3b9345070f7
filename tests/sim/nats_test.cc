// Members behind NATs and firewalls: src/core/detours/README.md, and "Reach" in src/core/self.

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"
#include "src/sim/user_queries.h"

namespace muster::sim {
namespace {

// The parameter selects the encryption key; 0 disables encryption.
class BehindNats : public ::testing::TestWithParam<uint8_t> {
 protected:
  static constexpr int kMany = 40;  // so many that most pairs do not probe each other

  BehindNats() : cluster_(Config()) {}

  void Start(int members) {
    for (int host = 0; host < members; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.StartTogether();
    Pass(5);
  }
  void Pass(int seconds) { cluster_.RunFor(Duration::Seconds(seconds)); }
  static Address OuterAddress(int host) { return DefaultAddress(1000 + host); }
  const core::MemberView& FirstAt(int observer) {
    return *cluster_.ViewOf(observer, cluster_.node(0).id());
  }

  void ExpectAllToPass() {
    ASSERT_TRUE(cluster_.events().Send(0, {"config", "main", "new", true}).status.ok());
    const int query = cluster_.queries().Ask(0, {.payload_bytes = 3000, .conduct = [](int) {
                                                   return ResponderBehavior{.bytes = 3000};
                                                 }});
    Pass(20);
    EXPECT_EQ(cluster_.queries().counts(query)[QueryStatus::kAnswered], kMany);
    for (int host = 0; host < kMany; ++host) {
      EXPECT_EQ(cluster_.events().port(host).retained().size(), 1u) << host;
      EXPECT_EQ(cluster_.node(host).stats().suspicions, 0u) << host;
    }
  }

  // The first host changes a tag twice a second, but must be declared failed and stay failed.
  void ExpectToStayOut() {
    for (int i = 0; i < 100; ++i) {
      ASSERT_TRUE(cluster_.SetTags(0, {{"load", std::to_string(i)}}).ok());
      cluster_.RunFor(Duration::Millis(500));
      ASSERT_TRUE(i < 20 || FirstAt(1).state == wire::State::kFailed) << i;
    }
  }
  void ExpectToReturn() {
    Pass(3);
    EXPECT_EQ(FirstAt(1).state, wire::State::kAlive);
    EXPECT_EQ(FirstAt(1).attributes().tags, (wire::Tags{{"load", "99"}}));
    EXPECT_FALSE(cluster_.node(0).own_state().refused_as.is_set());
  }

  Cluster cluster_;

 private:
  static ClusterConfig Config() {
    ClusterConfig config;
    config.key = GetParam();
    config.options = core::Options::For(core::Profile::kLan);
    return config;
  }
};

TEST_P(BehindNats, ValuesAndQueriesArriveIfNatsRewriteSourceAddresses) {
  Start(kMany);
  for (int host = 0; host < kMany; ++host)
    cluster_.network().nats().Set(host, {OuterAddress(host)});
  ExpectAllToPass();
}

TEST_P(BehindNats, ValuesAndQueriesArriveBetweenGroupsWithoutUdp) {
  Start(kMany);
  cluster_.network().SetFilter([](int from, int to, Transports way, std::string_view) {
    return way == kUdp && from % 2 != to % 2;
  });
  ExpectAllToPass();
}

TEST_P(BehindNats, AnOutboundOnlyHostStaysFailedAndLearnsItsExternalAddress) {
  Start(4);
  cluster_.network().nats().Set(0, {OuterAddress(0), false, false});
  ExpectToStayOut();
  EXPECT_EQ(cluster_.node(0).own_state().refused_as.WithPort(0), OuterAddress(0).WithPort(0));
  cluster_.network().nats().Remove(0);
  ExpectToReturn();
}

TEST_P(BehindNats, AHostThatCannotReceiveStaysFailedDespiteItsTagUpdates) {
  Start(4);
  cluster_.network().Cut({1, 2, 3}, {0}, kBoth);
  ExpectToStayOut();
  cluster_.network().HealAll();
  ExpectToReturn();
}

INSTANTIATE_TEST_SUITE_P(PlainAndSealed, BehindNats, ::testing::Values(0, 1));

}  // namespace
}  // namespace muster::sim
