// How many bytes it takes until a member that was cut off has caught up. They must depend on the
// number of changes, not on the size of the cluster.

#include <cstdint>
#include <numeric>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class CatchUpTest : public ::testing::Test {
 protected:
  void Start(int members) {
    members_ = members;
    for (int host = 0; host < members; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(2));
    ASSERT_TRUE(cluster_.Agreed());
  }
  int absent() const { return members_ - 1; }
  // Cuts off the last member for `absence`, which is less than its tolerance. Meanwhile `changes`
  // other members change their tags. After 3.5 s, gossip no longer sends these changes.
  void Miss(int changes, Duration absence = Duration::Millis(3500)) {
    std::vector<int> others(static_cast<size_t>(absent()));
    std::iota(others.begin(), others.end(), 0);
    cluster_.network().Partition({{absent()}, others});
    for (int host = 0; host < changes; ++host) {
      ASSERT_TRUE(cluster_.SetTags(host, {{"version", "2"}}).ok());
    }
    cluster_.RunFor(absence);
    ASSERT_FALSE(cluster_.Agreed());
    before_ = cluster_.host(absent()).traffic;
    cluster_.network().HealAll();
  }
  bool Agrees(Duration limit) {
    return cluster_.RunUntil([this] { return cluster_.Agreed(); }, limit);
  }
  // The datagram bytes that the absent member has sent and received since it is back.
  uint64_t DatagramBytes() const {
    const Traffic& now = cluster_.host(absent()).traffic;
    return now.sent_bytes - before_.sent_bytes + now.received_bytes - before_.received_bytes;
  }
  // The same for streams.
  uint64_t StreamBytes() const {
    const Traffic& now = cluster_.host(absent()).traffic;
    return now.sent_stream_bytes - before_.sent_stream_bytes + now.received_stream_bytes -
           before_.received_stream_bytes;
  }
  core::Stats Sum() const {
    core::Stats sum;
    for (int host = 0; host < members_; ++host) {
      if (!cluster_.host(host).is_running()) continue;
      const core::Stats& stats = cluster_.node(host).stats();
      sum.syncs += stats.syncs;
      sum.syncs_by_ranges += stats.syncs_by_ranges;
      sum.syncs_refused += stats.syncs_refused;
    }
    return sum;
  }

  Cluster cluster_{Config()};

 private:
  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = 5;
    config.record_events = false;
    config.watched_observers_max = 0;
    return config;
  }
  int members_ = 0;
  Traffic before_;
};

TEST_F(CatchUpTest, FiftyOfAThousandChanges) {
  Start(1000);
  Miss(50);
  EXPECT_TRUE(Agrees(Duration::Seconds(2)));
  const core::Stats sum = Sum();
  EXPECT_GT(sum.syncs_by_ranges, 0u);
  EXPECT_EQ(sum.syncs_by_ranges, sum.syncs);
  EXPECT_EQ(sum.syncs_refused, 0u);
  // A whole table of a thousand short updates would be 27 KB. Fifty records are 4 KB.
  EXPECT_LT(StreamBytes(), 12'000u);
  RecordProperty("stream_bytes", static_cast<int>(StreamBytes()));
}

// These are more changes than gossip can send in this time. But when the absent member is back, the
// others know them all and no longer send them. The member must not send them back to the others.
TEST_F(CatchUpTest, HalfOfAllChange) {
  Start(400);
  Miss(200, Duration::Millis(1500));
  for (int host = 0; host < absent(); ++host) {
    ASSERT_EQ(cluster_.node(host).members().view_cell(), cluster_.node(0).members().view_cell());
  }
  EXPECT_TRUE(Agrees(Duration::Seconds(2)));
  EXPECT_LE(cluster_.node(absent()).queue_depth(), 3u) << "news of itself";
  cluster_.RunFor(Duration::Seconds(2));
  // Two hundred records are 11 KB, and fingerprints of all members 3 KB. A second exchange would
  // cost as much again.
  EXPECT_LT(StreamBytes(), 20'000u);
  EXPECT_LT(DatagramBytes(), 10'000u);
  RecordProperty("stream_bytes", static_cast<int>(StreamBytes()));
  RecordProperty("datagram_bytes", static_cast<int>(DatagramBytes()));
}

TEST_F(CatchUpTest, OneOfAThousandChanges) {
  Start(1000);
  Miss(1);
  EXPECT_TRUE(Agrees(Duration::Seconds(2)));
  EXPECT_LT(StreamBytes(), 1500u);
  RecordProperty("stream_bytes", static_cast<int>(StreamBytes()));
}

// Both sides have changes: failures, returns, and new tags of the absent member.
TEST_F(CatchUpTest, BothSidesHaveChanged) {
  Start(200);
  Miss(20);
  for (const int host : {30, 31, 32}) cluster_.faults().Crash(host);
  ASSERT_TRUE(cluster_.SetTags(absent(), {{"version", "3"}}).ok());
  cluster_.RunFor(Duration::Seconds(10));
  EXPECT_TRUE(Agrees(Duration::Seconds(5)));
  EXPECT_EQ(cluster_.UpCount(absent()), 197u);
  EXPECT_GT(Sum().syncs_by_ranges, 0u);
  EXPECT_TRUE(cluster_.checkers().violations().empty());
}

TEST_F(CatchUpTest, TwoThatStartTogetherAreNotWholeBesideASettledMember) {
  for (const char* name : {"settled", "new1", "new2"}) cluster_.AddHost(name);
  cluster_.Start(0);
  ASSERT_TRUE(cluster_.events().Send(0, {"config", "main", "value", true}).status.ok());
  cluster_.RunFor(Duration::Seconds(20));
  cluster_.config(2).seeds = {DefaultAddress(1)};
  cluster_.Start(1);
  cluster_.Start(2);
  cluster_.RunFor(Duration::Seconds(1));
  ASSERT_TRUE(cluster_.Join(1, {DefaultAddress(0)}).ok());
  const auto is_whole = [this] {
    return cluster_.node(2).members().size() == 3 && cluster_.events().port(2).proof().is_whole;
  };
  ASSERT_TRUE(cluster_.RunUntil(is_whole, Duration::Seconds(5), Duration::Micros(100)));
  EXPECT_EQ(cluster_.events().port(2).retained().size(), 1u);
}

TEST_F(CatchUpTest, AWitnessThatHasRestartedTooProvesNothing) {
  Start(4);
  cluster_.services().Set(0, "web");
  for (int round = 0; round < 60; ++round) {
    cluster_.RunFor(Duration::Seconds(15));
    for (int host = 1; host < 4; ++host) {
      cluster_.faults().Restart(host, RestartOptions());
      cluster_.RunFor(Duration::Millis(round));
    }
    for (int step = 0; step < 2000; ++step) {
      cluster_.RunFor(Duration::Micros(250));
      for (int host = 1; host < 4; ++host) {
        const auto& services = cluster_.services().port(host);
        if (!services.proof().is_whole || cluster_.node(host).members().size() < 4) continue;
        ASSERT_FALSE(services.retained().empty()) << "round " << round << ", host " << host;
      }
    }
  }
}

}  // namespace
}  // namespace muster::sim
