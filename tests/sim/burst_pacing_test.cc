// Bursts on networks that reorder, queue or delay datagrams.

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
  // Returns the data datagrams of a burst, as a multiple of those that its events fill.
  double DataCost(size_t events, size_t bytes) {
    using core::events::BundleFragment;
    using core::events::Fragment;
    wire::Codec codec("default");
    double datagrams = 0;
    cluster_.network().SetFilter([&](int, int, Transports, std::string_view datagram) {
      wire::Packet packet;
      if (codec.DecodePacket(datagram, &packet) != wire::Reject::kNone) return false;
      if (packet.body.starts_with(char{Fragment::kKind}) ||
          packet.body.starts_with(char{BundleFragment::kKind}))
        ++datagrams;
      return false;
    });
    Deliver(events, bytes);
    cluster_.RunFor(Duration::Seconds(1));
    cluster_.network().SetFilter(nullptr);
    return datagrams /
           static_cast<double>(Audience::NecessaryDatagrams(events, bytes) * (cluster_.size() - 1));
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

TEST_P(BurstPacingTest, ReorderedEventsOfAnySizeNeedAtMostOneAndAHalfTimesTheirDataDatagrams) {
  Add(3);
  Start();
  for (size_t bytes = 64; bytes <= UserEvent::kPayloadBytesMax; bytes *= 2) {
    EXPECT_LE(DataCost(10 + 200'000 / bytes, bytes), 1.5) << bytes;
  }
}

TEST_P(BurstPacingTest, TheSameLimitHoldsOnASaturatedLink) {
  Add(3);
  cluster_.network().SetHostRate(2, kSlowLink, kSlowLink);
  Start();
  for (size_t bytes = 64; bytes <= UserEvent::kPayloadBytesMax; bytes *= 4) {
    EXPECT_LE(DataCost(10 + 200'000 / bytes, bytes), 1.5) << bytes;
  }
}

// The quota holds 130 of these events. The slow member receives about 14 in a second.
TEST_P(BurstPacingTest, TheSenderContinuesAsASlowMemberReceivesItsEvents) {
  Add(3);
  cluster_.network().SetHostRate(2, kSlowLink, kSlowLink);
  Start();
  cluster_.bursts().Send(0, audience_.Next(0, 170, 16'000));
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_GT(cluster_.bursts().unsent(0), 0u);
  cluster_.RunFor(Duration::Seconds(6));
  EXPECT_EQ(cluster_.bursts().unsent(0), 0u);
}

TEST_P(BurstPacingTest, ShortBurstsFromASlowSenderCauseNoSuspicion) {
  Add(5);
  cluster_.network().SetHostRate(0, kSlowLink, kSlowLink);
  Start();
  for (const size_t bytes : {6'500u, 4'096u, 16'000u}) {
    Deliver(15, bytes);
    cluster_.RunFor(Duration::Seconds(5));
  }
}

// The sender's link would need 1.7 s for the eight copies of the tree.
TEST_P(BurstPacingTest, MembersPullASingleEventOfASlowSenderFromEachOther) {
  Add(12);
  cluster_.network().SetHostRate(0, kSlowLink, kSlowLink);
  Start();
  EXPECT_LE(Deliver(1, 50'000), 1'200);
}

// One copy of the burst needs 4.6 s.
TEST_P(BurstPacingTest, PullsDoNotCrowdABurstOutOfASlowLinkBetweenZones) {
  Add(12);
  for (int host = 0; host < 12; ++host) cluster_.PlaceInZone(host, host % 2);
  cluster_.network().SetLinks(Duration::Millis(20), kSlowLink);
  Start();
  EXPECT_LE(Deliver(15, 65'000), 6'500);
}

TEST_P(BurstPacingTest, ALongerRouteBetweenZonesDoesNotBlockPulls) {
  Add(12);
  for (int host = 0; host < 12; ++host) cluster_.PlaceInZone(host, host % 2);
  cluster_.network().SetLinks(Duration::Millis(30));
  Start();
  const TimePoint until = cluster_.now() + Duration::Seconds(3);
  wire::Codec codec("default");
  cluster_.network().SetFilter([&](int from, int to, Transports, std::string_view datagram) {
    wire::Packet packet;
    return cluster_.now() < until && from % 2 != to % 2 &&
           codec.DecodePacket(datagram, &packet) == wire::Reject::kNone &&
           packet.type == wire::PacketType::kPart;
  });
  cluster_.network().SetLinks(Duration::Millis(80));
  EXPECT_LE(Deliver(3, 30'000), 9'000);
  cluster_.network().SetFilter(nullptr);
}

TEST_P(BurstPacingTest, OtherMembersSupplyAZoneThatTheSenderCannotReach) {
  Add(4);
  for (int host = 0; host < 4; ++host) cluster_.PlaceInZone(host, host % 2);
  cluster_.network().SetLinks(Duration::Millis(30));
  Start();
  cluster_.network().SetLinks(Duration::Millis(80));  // The delay looks like a queue.
  cluster_.network().Partition({{0}, {1, 3}});
  EXPECT_LE(Deliver(3, 30'000), 6'000);
}

TEST_P(BurstPacingTest, LongEventsReachAMemberWhoseRoundTripExceedsAllTriesOfAFlight) {
  Add(3);
  Start();
  Deliver(1, 100);
  cluster_.network().SetHostDelay(2, Duration::Millis(50), Duration::Millis(50));
  EXPECT_LE(Deliver(5, 30'000), 8'000);
}

TEST_P(BurstPacingTest, SeveralSuppliersDoNotSaturateASlowLinkToDistantMembers) {
  Add(8);
  Start();
  // The timeouts of all members adapt to the local network.
  for (int host = 0; host < 8; ++host) cluster_.bursts().Send(host, audience_.Next(host, 1));
  cluster_.RunFor(Duration::Seconds(3));
  for (int host = 0; host < 8; ++host) cluster_.network().SetZone(host, host / 4);
  cluster_.network().SetLinks(Duration::Millis(75), {32'000, 64'000});
  cluster_.RunFor(Duration::Seconds(30));
  EXPECT_LE(DataCost(1, 60'000), 1.5);
}

}  // namespace
}  // namespace muster::sim
