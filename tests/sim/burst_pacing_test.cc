// Bursts on networks that reorder or queue datagrams, but do not drop them.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "src/core/events/messages.h"
#include "src/sim/cluster.h"
#include "src/wire/codec.h"
#include "tests/sim/audience.h"

namespace muster::sim {
namespace {

// The parameter is the seed. Each datagram has its own latency, so those that are sent together
// arrive in random order.
class BurstPacingTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr LinkRate kSlowLink = {250'000, 500'000};  // 2 Mbit/s, with a queue of 2 s

  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = GetParam();
    config.network.latency = LatencyModel::Uniform(Duration::Micros(400), Duration::Micros(600));
    return config;
  }
  void Add(int members) {
    for (int host = 0; host < members; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
  }
  void Start() {
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(30));
  }
  // Sends a burst from the first host. Returns the milliseconds until all hosts have it.
  int64_t Deliver(size_t events, size_t bytes) {
    const TimePoint start = cluster_.now();
    cluster_.bursts().Send(0, audience_.Next(0, events, bytes));
    cluster_.RunUntil([this] { return audience_.IsAtTheEnd(); }, Duration::Seconds(60));
    return (cluster_.now() - start).millis();
  }
  void TearDown() override {
    cluster_.RunFor(Duration::Seconds(15));
    EXPECT_EQ(audience_.Missing() + audience_.Faults(), "");
    for (int host = 0; host < static_cast<int>(cluster_.size()); ++host) {
      EXPECT_EQ(cluster_.node(host).stats().suspicions, 0u) << host;
    }
  }

  Cluster cluster_{Config()};
  Audience audience_{&cluster_};
};

INSTANTIATE_TEST_SUITE_P(Seeds, BurstPacingTest, ::testing::Values(1, 2, 3));

TEST_P(BurstPacingTest, ReorderingIsNotMistakenForCongestion) {
  Add(2);
  cluster_.network().SetHostDelay(1, Duration::Millis(20), Duration::Millis(20));
  Start();
  EXPECT_LE(Deliver(1'000, 1'000), 900);
}

}  // namespace
}  // namespace muster::sim
