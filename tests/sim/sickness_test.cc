// A member that is often silent for less than its tolerance is not kept out. A member that loses
// most packets is kept out, and comes back by itself when its network is good again.

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

constexpr int kMembers = 24;
constexpr int kSick = 5;

class SicknessTest : public ::testing::Test {
 protected:
  SicknessTest() : cluster_(Config()) {
    for (int host = 0; host < kMembers; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      cluster_.config(host).seeds = {DefaultAddress(0)};
    }
    cluster_.journal().SetListener([this](const Recorded& recorded) {
      failed_ += recorded.event.type == core::EventType::kMemberFailed ? 1 : 0;
    });
    for (int host = 0; host < kMembers; ++host) cluster_.Start(host);
    cluster_.RunFor(Duration::Seconds(30));
    EXPECT_TRUE(cluster_.Agreed());
  }
  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = 3;
    return config;
  }
  bool IsOutAt(int host) {
    const core::MemberView* member = cluster_.node(host).member(cluster_.node(kSick).id());
    return member != nullptr && !member->is_up();
  }
  bool IsOutEverywhere() {
    for (int host = 0; host < kMembers; ++host) {
      if (host != kSick && !IsOutAt(host)) return false;
    }
    return true;
  }

  Cluster cluster_;
  int failed_ = 0;
};

TEST_F(SicknessTest, ShortPausesAreForgivenHoweverMany) {
  for (int i = 0; i < 40; ++i) {
    cluster_.faults().Pause(kSick);
    cluster_.RunFor(Duration::Millis(3000));
    cluster_.faults().Resume(kSick);
    cluster_.RunFor(Duration::Millis(2000));
  }
  EXPECT_EQ(failed_, 0);
  EXPECT_TRUE(cluster_.checkers().violations().empty());
}

TEST_F(SicknessTest, ShortCutsAreForgivenHoweverMany) {
  for (int i = 0; i < 40; ++i) {
    cluster_.network().Partition({{kSick}, {0,  1,  2,  3,  4,  6,  7,  8,  9,  10, 11, 12,
                                            13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23}});
    cluster_.RunFor(Duration::Millis(3000));
    cluster_.network().HealAll();
    cluster_.RunFor(Duration::Millis(4000));
  }
  EXPECT_EQ(failed_, 0);
  EXPECT_TRUE(cluster_.checkers().violations().empty());
}

TEST_F(SicknessTest, AMemberThatLosesMostPacketsIsKeptOutUntilItIsWell) {
  cluster_.network().SetHostLoss(kSick, 800'000, 800'000);
  EXPECT_TRUE(cluster_.RunUntil([this] { return IsOutEverywhere(); }, Duration::Seconds(60),
                                Duration::Millis(100)));
  const int failed = failed_;
  cluster_.RunFor(Duration::Seconds(120));
  EXPECT_EQ(failed_, failed) << "it stays out, and nobody else goes";
  EXPECT_TRUE(cluster_.node(kSick).own_state().is_on_probation);
  cluster_.network().SetHostLoss(kSick, 0, 0);
  EXPECT_TRUE(cluster_.RunUntil([this] { return cluster_.Agreed(); }, Duration::Seconds(60),
                                Duration::Millis(100)));
  EXPECT_FALSE(cluster_.node(kSick).own_state().is_on_probation);
  EXPECT_EQ(cluster_.node(0).members().up_count(), static_cast<size_t>(kMembers));
}

// Its verdicts reach the larger side when the network is whole again.
TEST_F(SicknessTest, TheSmallerSideOfASplitBarsNobody) {
  // Many members, so that one of them gets one of the last verdicts of the smaller side.
  constexpr int kEnd = kSick + 10;
  for (int host = kSick; host < kEnd; ++host) cluster_.faults().Pause(host);
  cluster_.RunFor(Duration::Seconds(10));
  for (int host = kSick; host < kEnd; ++host) cluster_.faults().Resume(host);
  cluster_.RunFor(Duration::Seconds(10));
  EXPECT_TRUE(cluster_.Agreed()) << "they failed once, and returned";

  cluster_.network().Partition(
      {{0, 1, 2, 3}, {4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23}});
  cluster_.RunFor(Duration::Seconds(20));
  EXPECT_TRUE(IsOutAt(0));
  cluster_.network().HealAll();
  const auto is_any_on_probation = [this] {
    for (int host = kSick; host < kEnd; ++host) {
      if (cluster_.node(host).own_state().is_on_probation) return true;
    }
    return false;
  };
  EXPECT_FALSE(
      cluster_.RunUntil(is_any_on_probation, Duration::Seconds(15), Duration::Millis(100)));
  EXPECT_FALSE(IsOutAt(0));
}

}  // namespace
}  // namespace muster::sim
