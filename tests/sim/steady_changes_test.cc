// Fifty changes per second must not delay anti-entropy, or make members report stale data.

#include <cstdint>
#include <string>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class SteadyChanges : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr int kSize = 16;
  static constexpr int kQuiet = 2;  // the number of hosts that make no regular changes

  SteadyChanges() : cluster_(Config()) {
    for (int host = 0; host < kSize; ++host) Add();
    cluster_.RunFor(Duration::Seconds(15));
  }

  int Add() {
    const int host = cluster_.AddHost("n" + std::to_string(cluster_.size()));
    cluster_.config(host).seeds = {DefaultAddress(0)};
    cluster_.Start(host);
    return host;
  }
  void ChangeFor(Duration span) {
    for (const TimePoint end = cluster_.now() + span; cluster_.now() < end; ++changes_) {
      const int host = kQuiet + changes_ % (kSize - kQuiet);
      const std::string number = std::to_string(changes_);
      ASSERT_TRUE(cluster_.SetTags(host, {{"build", number}}).ok());
      const std::string key = std::to_string(changes_ % 100);
      ASSERT_TRUE(cluster_.events().Send(host, {"build", key, number, true}).status.ok());
      cluster_.RunFor(Duration::Millis(20));
    }
  }

  Cluster cluster_;

 private:
  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = GetParam();
    config.options = core::Options::For(core::Profile::kLan);
    return config;
  }

  int changes_ = 0;
};

TEST_P(SteadyChanges, AMissedUpdateIsRepairedAndSyncConfirmationsStayRecent) {
  ChangeFor(Duration::Seconds(1));
  cluster_.network().SetHostLoss(1, 0, 1'000'000);
  const wire::Tags role = {{"role", "new"}};
  ASSERT_TRUE(cluster_.SetTags(0, role).ok());
  ChangeFor(Duration::Millis(1500));
  const auto has_role = [&] {
    return cluster_.ViewOf(1, cluster_.node(0).id())->attributes().tags == role;
  };
  ASSERT_FALSE(has_role());
  cluster_.network().SetHostLoss(1, 0, 0);
  ChangeFor(Duration::Seconds(20));
  EXPECT_TRUE(has_role());
  for (int host = 0; host < kSize; ++host) {
    const TimePoint oldest = cluster_.LocalTime(host) - Duration::Seconds(10);
    EXPECT_GT(cluster_.node(host).own_state().proofs.probed_at, oldest) << host;
    EXPECT_GT(cluster_.node(host).own_state().proofs.list.at, oldest) << host;
    EXPECT_GT(cluster_.events().port(host).proof().at, oldest) << host;
  }
}

TEST_P(SteadyChanges, TwoNewMembersAreSynchronizedOnlyOnceTheyHaveAllValues) {
  ChangeFor(Duration::Seconds(3));
  const int newcomers[] = {Add(), Add()};
  for (int step = 0; step < 100; ++step) {
    ChangeFor(Duration::Millis(20));
    for (const int host : newcomers) {
      const core::events::Port& port = cluster_.events().port(host);
      ASSERT_TRUE(!port.proof().is_whole || port.retained().size() == 100) << host;
    }
  }
  for (const int host : newcomers) EXPECT_TRUE(cluster_.events().port(host).proof().is_whole);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SteadyChanges, ::testing::Values(1, 2, 3));

}  // namespace
}  // namespace muster::sim
