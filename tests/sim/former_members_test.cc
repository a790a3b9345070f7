// Tests whether failed and removed members are listed after clock errors and downtime.

#include <string>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class FormerMembersTest : public ::testing::Test {
 protected:
  static constexpr int kForgetAfter = 200;

  FormerMembersTest() {
    for (int host = 0; host < 4; ++host) cluster_.Start(Add());
    Pass(20);
  }
  int Add() {
    const int host = cluster_.AddHost("n" + std::to_string(cluster_.size() + 1));
    cluster_.config(host).seeds = {DefaultAddress(0)};
    cluster_.config(host).options.tombstone_for = Duration::Seconds(kForgetAfter);
    cluster_.config(host).options.tombstone_quiet = Duration::Seconds(kForgetAfter / 4);
    return host;
  }
  void Pass(int seconds) { cluster_.RunFor(Duration::Seconds(seconds)); }
  const core::MemberView* LostHostAt(int observer) {
    return cluster_.ViewOf(observer, cluster_.disk(3).id);
  }

  Cluster cluster_{ClusterConfig()};
};

TEST_F(FormerMembersTest, AHostLostInAnOutageIsListedAsFailedDespiteClockSkew) {
  for (int host = 0; host < 4; ++host) cluster_.faults().PowerOff(host);
  cluster_.faults().StepWallClock(1, Duration::Seconds(3600));
  for (int host = 0; host < 3; ++host) cluster_.faults().Restart(host, {});
  const int newcomer = Add();
  cluster_.faults().StepWallClock(newcomer, Duration::Seconds(-300));
  cluster_.Start(newcomer);
  Pass(70);
  for (const int observer : {0, 1, 2, newcomer}) {
    ASSERT_NE(LostHostAt(observer), nullptr);
    EXPECT_EQ(LostHostAt(observer)->state, wire::State::kFailed);
  }
}

TEST_F(FormerMembersTest, AHostThatWasPoweredOffDoesNotResurrectARemovedMember) {
  ASSERT_TRUE(cluster_.SetAway(2, Duration::Seconds(3600)).ok());
  Pass(1);
  for (const int host : {2, 3}) cluster_.faults().PowerOff(host);
  Pass(kForgetAfter + 20);
  cluster_.faults().Restart(2, {});
  Pass(70);
  for (const int observer : {0, 1, 2}) EXPECT_EQ(LostHostAt(observer), nullptr);
}

}  // namespace
}  // namespace muster::sim
