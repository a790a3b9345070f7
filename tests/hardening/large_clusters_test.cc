// T-10, T-19, T-28, T-29, T-34: faults that must stay harmless in clusters of 20 to 500 members, in
// virtual time.

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <string>
#include <vector>

#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class LargeClusters : public ::testing::Test {
 protected:
  LargeClusters() : cluster_(Config()) {
    cluster_.journal().SetListener([this](const Recorded& recorded) {
      if (recorded.event.type != core::EventType::kMemberFailed) return;
      failed_.push_back({recorded.host, cluster_.HostOf(recorded.event.member)});
    });
  }
  void TearDown() override {
    for (const Violation& violation : cluster_.checkers().violations()) {
      ADD_FAILURE() << violation.text;
    }
  }

  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = 20261222;
    config.record_events = false;
    return config;
  }
  // Members that know each other from the start.
  void Start(int members) {
    for (int host = 0; host < members; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(20));
    ASSERT_TRUE(cluster_.Agreed());
  }
  bool Agree(Duration limit) {
    return cluster_.RunUntil([this] { return cluster_.Agreed(); }, limit, Duration::Millis(100));
  }
  // Whether a member reported another one as failed, leaving out reports by and about `sick`.
  bool IsAnybodyElseFailed(int sick) const {
    return std::any_of(failed_.begin(), failed_.end(), [sick](const Failed& report) {
      return report.at != sick && report.subject != sick;
    });
  }

  struct Failed {
    int at;
    int subject;
  };
  Cluster cluster_;
  std::vector<Failed> failed_;
};

TEST_F(LargeClusters, AMemberThatHearsNobodyFailsNobody) {
  constexpr int kMembers = 100;
  constexpr int kDeaf = 7;
  constexpr int kMinutes = 5;
  Start(kMembers);
  cluster_.network().SetHostLoss(kDeaf, 0, kPpm);
  EXPECT_TRUE(cluster_.RunUntil([this] { return cluster_.node(kDeaf).own_state().is_isolated; },
                                Duration::Seconds(10)));
  cluster_.RunFor(Duration::Seconds(60 * kMinutes));
  EXPECT_FALSE(IsAnybodyElseFailed(kDeaf));
  for (int host = 0; host < kMembers; ++host) {
    if (host == kDeaf) continue;
    EXPECT_LE(cluster_.node(host).stats().refutations, 2u * kMinutes) << host;
  }
}

TEST_F(LargeClusters, AMemberThatStoodStillForAMinuteAccusesNobody) {
  constexpr int kFrozen = 3;
  Start(20);
  cluster_.faults().Pause(kFrozen);
  cluster_.RunFor(Duration::Seconds(60));
  cluster_.faults().Resume(kFrozen);
  EXPECT_TRUE(Agree(Duration::Seconds(10)));
  cluster_.RunFor(Duration::Seconds(60));
  EXPECT_FALSE(IsAnybodyElseFailed(kFrozen));
  EXPECT_EQ(cluster_.node(kFrozen).stats().suspicions, 0u);
  EXPECT_EQ(cluster_.node(kFrozen).stats().verdicts, 0u);
}

TEST_F(LargeClusters, HalvesThatWereApartForTenMinutesAgreeAgain) {
  constexpr int kMembers = 100;
  constexpr int kLeaver = 9;
  Start(kMembers);
  const HostId leaver = cluster_.node(kLeaver).id();
  ASSERT_TRUE(cluster_.Leave(kLeaver).ok());
  cluster_.RunFor(Duration::Seconds(20));
  std::vector<int> left(kMembers / 2);
  std::vector<int> right(kMembers / 2);
  std::iota(left.begin(), left.end(), 0);
  std::iota(right.begin(), right.end(), kMembers / 2);
  cluster_.network().Partition({left, right});
  cluster_.RunFor(Duration::Seconds(600));
  EXPECT_EQ(cluster_.UpCount(0), static_cast<size_t>(kMembers / 2 - 1));
  cluster_.network().HealAll();
  EXPECT_TRUE(Agree(Duration::Seconds(30)));
  for (int host = 0; host < kMembers; ++host) {
    if (host == kLeaver) continue;
    const core::MemberView* view = cluster_.ViewOf(host, leaver);
    ASSERT_NE(view, nullptr) << host;
    EXPECT_EQ(view->state, wire::State::kLeft) << host;
  }
}

TEST_F(LargeClusters, FiveHundredThatStartWithinASecondMeetThroughOneSeed) {
  constexpr int kMembers = 500;
  for (int host = 0; host < kMembers; ++host) {
    cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.config(host).seeds = {DefaultAddress(0)};
  }
  for (int host = 0; host < kMembers; ++host) {
    cluster_.Start(host);
    cluster_.RunFor(Duration::Millis(2));
  }
  EXPECT_TRUE(Agree(Duration::Seconds(14)));
  EXPECT_EQ(cluster_.UpCount(0), static_cast<size_t>(kMembers));
  EXPECT_TRUE(failed_.empty());
}

}  // namespace
}  // namespace muster::sim
