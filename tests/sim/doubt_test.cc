// Tests each row of the table in src/manual/doubts.md: what n1 reports when the other hosts fail.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

using core::EventType;
using wire::State;

class Scene {
 public:
  explicit Scene(int size, uint64_t seed = 1, core::Profile profile = core::Profile::kLan)
      : cluster(Config(seed, profile)), size_(size) {
    for (int host = 0; host < size; ++host) {
      cluster.AddHost("n" + std::to_string(host + 1));
      cluster.config(host).seeds = {DefaultAddress(0)};
      cluster.Start(host);
    }
    cluster.RunFor(Duration::Millis(30'000 + 137 * static_cast<int64_t>(seed)));
    began_ = cluster.now();
  }

  // Stops the hosts from `first` on. The first `refusing` of them crash; the others lose power.
  void Lose(int first, int refusing) {
    for (int host = first; host < size_; ++host) {
      host - first < refusing ? cluster.faults().Crash(host) : cluster.faults().PowerOff(host);
    }
  }
  // Runs until `percent` % of the tolerance has passed since the fault.
  void At(int percent) {
    cluster.RunFor(began_ + n1().options().tolerance * percent / 100 - cluster.now());
  }
  void MuchLater() { At(5000); }
  const core::Node& n1() const { return cluster.node(0); }
  int Shown(State state) const { return static_cast<int>(n1().shown_count(state)); }
  std::string Warning() const { return n1().doubt().finding; }
  bool HasTold(EventType type) {
    const std::vector<Recorded>& all = cluster.journal().events();
    return std::any_of(all.begin(), all.end(),
                       [type](const Recorded& each) { return each.event.type == type; });
  }
  bool WasCutOff() { return HasTold(EventType::kSelfIsolated); }
  bool WouldExit() { return HasTold(EventType::kIsolationLasts); }

  Cluster cluster;

 private:
  static ClusterConfig Config(uint64_t seed, core::Profile profile) {
    ClusterConfig config;
    config.seed = seed;
    config.options = core::Options::For(profile);
    config.check_processes = true;
    return config;
  }

  int size_;
  TimePoint began_;
};

TEST(Doubt, ASingleMemberHasNoWarning) {
  Scene scene(1);
  scene.MuchLater();
  EXPECT_EQ(scene.Warning(), "");
  EXPECT_FALSE(scene.n1().own_state().has_no_sign);
}

TEST(Doubt, AnOutageShorterThanTheToleranceCausesNoIsolationOrFailure) {
  for (const auto profile : {core::Profile::kLocal, core::Profile::kLan, core::Profile::kWan}) {
    for (uint64_t seed = 1; seed <= 16; ++seed) {
      const int size = 2 + static_cast<int>(seed % 4);
      Scene scene(size, seed, profile);
      std::vector<std::vector<int>> sides(static_cast<size_t>(size));
      for (int host = 0; host < size; ++host) sides[static_cast<size_t>(host)] = {host};
      scene.cluster.network().Partition(sides);
      scene.At(90);
      scene.cluster.network().HealAll();
      scene.At(1000);
      EXPECT_FALSE(scene.WasCutOff()) << core::ProfileName(profile) << seed;
      EXPECT_FALSE(scene.HasTold(EventType::kMemberFailed)) << core::ProfileName(profile) << seed;
    }
  }
}

TEST(Doubt, InAPairAPeerThatRefusesConnectionsFailsWithoutAWarning) {
  Scene scene(2);
  scene.Lose(1, 1);
  scene.At(150);
  EXPECT_EQ(scene.Shown(State::kFailed), 1);
  scene.MuchLater();
  EXPECT_EQ(scene.Warning(), "");
  EXPECT_FALSE(scene.WasCutOff());
}

TEST(Doubt, InAPairAnUnresponsivePeerCausesAWarningAndFailsLater) {
  Scene scene(2);
  scene.Lose(1, 0);
  scene.At(99);
  EXPECT_EQ(scene.Warning(), "");
  scene.At(140);
  EXPECT_TRUE(scene.Warning().starts_with("n2 does not respond, and there is no third member"));
  scene.At(199);
  EXPECT_EQ(scene.Shown(State::kFailed), 0);
  scene.At(250);
  EXPECT_EQ(scene.Shown(State::kFailed), 1);
  scene.MuchLater();
  EXPECT_TRUE(scene.n1().own_state().is_isolated);
  EXPECT_FALSE(scene.WouldExit());
}

class StalenessBySize : public ::testing::TestWithParam<int> {
 protected:
  const int size_ = GetParam();
  const int others_ = size_ - 1;
  Scene scene_{size_};

  std::string AllLost() const {
    return std::to_string(others_) + " of " + std::to_string(size_) + " members failed at once (";
  }
};
INSTANTIATE_TEST_SUITE_P(Members, StalenessBySize, ::testing::Values(3, 5, 12));

TEST_P(StalenessBySize, AnAgentWarnsButIsNotIsolatedIfAllPeersRefuseConnections) {
  scene_.Lose(1, others_);
  scene_.At(290);
  EXPECT_EQ(scene_.Shown(State::kFailed), others_);
  scene_.MuchLater();
  EXPECT_EQ(scene_.Warning(), AllLost() + std::to_string(others_) + " refuse connections)");
  EXPECT_FALSE(scene_.WasCutOff());
}

TEST_P(StalenessBySize, AnAgentIsIsolatedIfAllPeersAreUnresponsive) {
  scene_.Lose(1, 0);
  scene_.At(99);
  EXPECT_FALSE(scene_.WasCutOff());
  scene_.At(140);
  EXPECT_EQ(scene_.Shown(State::kSuspect), others_);
  EXPECT_EQ(scene_.Warning(),
            "isolated: none of the " + std::to_string(others_) + " other members responds");
  scene_.At(249);
  EXPECT_FALSE(scene_.WouldExit());
  scene_.At(290);
  EXPECT_EQ(scene_.Shown(State::kFailed), others_);
  EXPECT_TRUE(scene_.WouldExit());
}

TEST_P(StalenessBySize, OneRefusedConnectionAmongUnresponsivePeersRulesOutIsolation) {
  scene_.Lose(1, 1);
  scene_.At(290);
  EXPECT_EQ(scene_.Shown(State::kFailed), others_);
  scene_.MuchLater();
  EXPECT_TRUE(scene_.Warning().starts_with(AllLost() + "1 refuses connections, "))
      << scene_.Warning();
  EXPECT_FALSE(scene_.WasCutOff());
  EXPECT_TRUE(scene_.n1().agreement(scene_.cluster.LocalTime(0)).hears_nobody);
}

TEST_P(StalenessBySize, AJoinerThatRefusesConnectionsDoesNotRuleOutIsolation) {
  const int joiner = scene_.cluster.AddHost("joiner");
  const int elsewhere = scene_.cluster.AddHost("elsewhere");
  scene_.cluster.config(joiner).seeds = {DefaultAddress(0)};
  scene_.cluster.config(joiner).advertise = DefaultAddress(elsewhere);
  scene_.cluster.Start(joiner);
  scene_.At(50);
  scene_.Lose(1, 0);
  scene_.At(200);
  EXPECT_TRUE(scene_.n1().own_state().is_isolated);
  EXPECT_EQ(scene_.n1().agreement(scene_.cluster.LocalTime(0)).agreeing, 0u);
}

TEST_P(StalenessBySize, AnAgentThatCanReceiveButNotSendIsIsolated) {
  for (int host = 1; host < size_; ++host) scene_.cluster.network().Cut({0}, {host}, kBoth);
  scene_.At(500);
  EXPECT_EQ(scene_.Shown(State::kFailed), others_);
  EXPECT_TRUE(scene_.n1().own_state().is_isolated);
  scene_.cluster.network().HealAll();
  scene_.At(600);
  EXPECT_EQ(scene_.Shown(State::kAlive), size_);
}

TEST(Doubt, LosingMostPeersCausesAWarningButNoIsolation) {
  Scene scene(5);
  scene.Lose(2, 2);
  scene.At(250);
  EXPECT_EQ(scene.Warning(),
            "3 of 5 members failed at once (2 refuse connections, 1 is unresponsive)");
  scene.MuchLater();
  EXPECT_FALSE(scene.WasCutOff());
}

TEST_P(StalenessBySize, BlockedUdpAddsANoteButCausesNoFailureOrIsolation) {
  for (int host = 1; host < size_; ++host) {
    scene_.cluster.network().Cut({0}, {host}, kUdp);
    scene_.cluster.network().Cut({host}, {0}, kUdp);
  }
  scene_.MuchLater();
  EXPECT_EQ(scene_.Shown(State::kAlive), size_);
  EXPECT_EQ(scene_.n1().identity().attributes.notes, wire::kNoUdp);
  EXPECT_FALSE(scene_.WasCutOff());
}

TEST_P(StalenessBySize, PeersThatLeftOrAreAwayCauseNoWarningOrIsolation) {
  ASSERT_TRUE(scene_.cluster.SetAway(1, Duration::Seconds(3600)).ok());
  for (int host = 1; host < size_; ++host) {
    ASSERT_TRUE(scene_.cluster.Leave(host).ok());
    scene_.cluster.RunFor(Duration::Seconds(1));
    scene_.cluster.faults().PowerOff(host);
  }
  scene_.MuchLater();
  EXPECT_EQ(scene_.Shown(State::kAway) + scene_.Shown(State::kLeft), others_);
  EXPECT_EQ(scene_.Warning(), "");
  EXPECT_FALSE(scene_.WasCutOff());
}

TEST_P(StalenessBySize, AnAgentThatReachesNoPeerAfterARestartIsIsolatedButDoesNotExit) {
  scene_.Lose(0, 0);
  scene_.cluster.faults().Restart(0, {});
  scene_.At(99);
  EXPECT_EQ(scene_.n1().awaited().not_back, static_cast<size_t>(others_));
  EXPECT_FALSE(scene_.n1().own_state().is_isolated);
  scene_.At(101);
  EXPECT_TRUE(scene_.n1().own_state().is_isolated);
  scene_.At(1501);
  EXPECT_EQ(scene_.Shown(State::kFailed), others_);
  EXPECT_TRUE(scene_.n1().own_state().is_isolated);
  EXPECT_TRUE(scene_.n1().own_state().has_no_sign);
  EXPECT_FALSE(scene_.WouldExit());
}

TEST_P(StalenessBySize, ForceLeaveOfAllFailedPeersClearsTheWarning) {
  scene_.Lose(1, 0);
  scene_.At(290);
  for (int host = 1; host < size_; ++host) {
    const HostId id = scene_.cluster.host(host).disk().id;
    EXPECT_TRUE(scene_.cluster.ForceLeave(0, id, false, false).ok());
  }
  EXPECT_EQ(scene_.Warning(), "");
}

}  // namespace
}  // namespace muster::sim
