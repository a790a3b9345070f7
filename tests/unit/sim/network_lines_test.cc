// Bursts of loss, delays and slow lines of single hosts, and links between zones.

#include <string>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/sim/world/network.h"

namespace muster::sim {
namespace {

constexpr TimePoint kSent = TimePoint::FromMicros(1'000'000);
constexpr Duration kOneWay = Duration::Millis(1);

Network MakeQuietNetwork() {
  NetworkConfig config;
  config.latency = LatencyModel::Uniform(kOneWay, kOneWay);
  Network network(config, Rng(1));
  for (int i = 0; i < 4; ++i) network.AddHost();
  return network;
}

struct Runs {
  int lost = 0;
  int runs = 0;  // of packets lost one after the other
};

Runs CountRuns(Network* network, int from, int packets) {
  Runs result;
  bool was_lost = false;
  for (int i = 0; i < packets; ++i) {
    const bool is_lost = network->DatagramFate(kSent, from, 1, "bytes").copies == 0;
    result.lost += is_lost ? 1 : 0;
    result.runs += is_lost && !was_lost ? 1 : 0;
    was_lost = is_lost;
  }
  return result;
}

TEST(BurstTest, TheShareIsAsAskedAndTheBurstsAreAsLong) {
  for (const uint32_t burst : {3u, 10u}) {
    Network network = MakeQuietNetwork();
    network.SetLoss(50'000, burst);
    const Runs runs = CountRuns(&network, 0, 1'000'000);
    EXPECT_NEAR(runs.lost, 50'000, 3'000) << burst;
    EXPECT_NEAR(static_cast<double>(runs.lost) / runs.runs, burst, 0.1 * burst);
    EXPECT_EQ(network.counts().bursts, static_cast<uint64_t>(runs.runs));
    EXPECT_EQ(network.counts().lost, static_cast<uint64_t>(runs.lost));
  }
}

TEST(BurstTest, WithoutOneEachPacketIsLostForItself) {
  Network network = MakeQuietNetwork();
  network.SetLoss(50'000);
  const Runs runs = CountRuns(&network, 0, 200'000);
  EXPECT_NEAR(static_cast<double>(runs.lost) / runs.runs, 1.05, 0.03);
  EXPECT_EQ(network.counts().bursts, 0u);
}

TEST(BurstTest, AHostsOwnLossComesOnTop) {
  Network network = MakeQuietNetwork();
  network.SetLoss(100'000, 3);
  network.SetHostLoss(0, 500'000, 0);
  EXPECT_NEAR(CountRuns(&network, 0, 100'000).lost, 55'000, 2'000);
  EXPECT_NEAR(CountRuns(&network, 2, 100'000).lost, 10'000, 1'000);
}

TEST(HostDelayTest, EachDirectionHasItsOwn) {
  Network network = MakeQuietNetwork();
  network.SetHostDelay(0, Duration::Millis(30), Duration::Millis(50));
  EXPECT_EQ(network.DatagramFate(kSent, 0, 1, {}).delay[0], Duration::Millis(31));
  EXPECT_EQ(network.DatagramFate(kSent, 1, 0, {}).delay[0], Duration::Millis(51));
  EXPECT_EQ(network.DatagramFate(kSent, 1, 2, {}).delay[0], kOneWay);
  Duration delay;
  EXPECT_TRUE(network.SegmentPasses(kSent, 0, 1, {}, &delay));
  EXPECT_EQ(delay, Duration::Millis(31));
  EXPECT_EQ(network.counts().delayed, 3u);
}

TEST(SlowLineTest, PacketsQueueAndTheTailIsDropped) {
  Network network = MakeQuietNetwork();
  // 1,000 bytes with their headers take 10 ms; five fit.
  network.SetHostRate(0, {100'000, 5'000}, {});
  const std::string bytes(972, 'x');
  for (int i = 1; i <= 5; ++i) {
    const Network::Fate fate = network.DatagramFate(kSent, 0, 1, bytes);
    ASSERT_EQ(fate.copies, 1);
    EXPECT_EQ(fate.delay[0], kOneWay + Duration::Millis(10 * i));
  }
  EXPECT_EQ(network.DatagramFate(kSent, 0, 1, bytes).copies, 0);
  EXPECT_EQ(network.counts().tail_drops, 1u);
  EXPECT_EQ(network.counts().queued, 4u);
  // 10 ms later there is room for one.
  const TimePoint later = kSent + Duration::Millis(11);
  EXPECT_EQ(network.DatagramFate(later, 0, 1, bytes).copies, 1);
  EXPECT_EQ(network.DatagramFate(later, 0, 1, bytes).copies, 0);
  // Other hosts, and the other direction, are as fast as before.
  EXPECT_EQ(network.DatagramFate(kSent, 1, 0, bytes).delay[0], kOneWay);
}

TEST(SlowLineTest, AReceiversLineCountsToo) {
  Network network = MakeQuietNetwork();
  network.SetHostRate(1, {}, {100'000, 2'000});
  const std::string bytes(972, 'x');
  EXPECT_EQ(network.DatagramFate(kSent, 0, 1, bytes).delay[0], kOneWay + Duration::Millis(10));
  EXPECT_EQ(network.DatagramFate(kSent, 2, 1, bytes).delay[0], kOneWay + Duration::Millis(20));
  Duration delay;
  EXPECT_FALSE(network.SegmentPasses(kSent, 0, 1, bytes, &delay));
  EXPECT_EQ(network.counts().tail_drops, 1u);
}

TEST(SlowLineTest, ASendersQueueDoesNotBlockTheReceiversLine) {
  Network network = MakeQuietNetwork();
  network.SetHostRate(0, {1'000, 5'000}, {});
  network.SetHostRate(1, {}, {100'000, 2'000});
  const std::string bytes(972, 'x');
  EXPECT_EQ(network.DatagramFate(kSent, 0, 1, bytes).delay[0], kOneWay + Duration::Millis(1010));
  EXPECT_EQ(network.DatagramFate(kSent, 2, 1, bytes).copies, 1);
}

TEST(LinkTest, OnlyPacketsBetweenZonesAreDelayedAndCounted) {
  Network network = MakeQuietNetwork();
  network.SetZone(2, 1);
  network.SetZone(3, 1);
  network.SetLinks(Duration::Millis(40));
  const std::string bytes(72, 'x');
  EXPECT_EQ(network.DatagramFate(kSent, 0, 1, bytes).delay[0], kOneWay);
  EXPECT_EQ(network.DatagramFate(kSent, 2, 3, bytes).delay[0], kOneWay);
  EXPECT_EQ(network.DatagramFate(kSent, 0, 2, bytes).delay[0], Duration::Millis(41));
  Duration delay;
  EXPECT_TRUE(network.SegmentPasses(kSent, 3, 1, bytes, &delay));
  EXPECT_EQ(delay, Duration::Millis(41));
  EXPECT_EQ(network.counts().bytes_between_zones, 200u);
}

TEST(LinkTest, TheHostsOfAZoneShareOneQueueToEachOtherZone) {
  Network network = MakeQuietNetwork();
  network.SetZone(2, 1);
  network.SetZone(3, 2);
  network.SetLinks(Duration::Millis(40), {100'000, 2'000});
  const std::string bytes(972, 'x');
  EXPECT_EQ(network.DatagramFate(kSent, 0, 2, bytes).delay[0], Duration::Millis(51));
  EXPECT_EQ(network.DatagramFate(kSent, 1, 2, bytes).delay[0], Duration::Millis(61));
  EXPECT_EQ(network.DatagramFate(kSent, 0, 2, bytes).copies, 0);
  EXPECT_EQ(network.DatagramFate(kSent, 2, 0, bytes).delay[0], Duration::Millis(51));
  EXPECT_EQ(network.DatagramFate(kSent, 0, 3, bytes).delay[0], Duration::Millis(51));
}

}  // namespace
}  // namespace muster::sim
