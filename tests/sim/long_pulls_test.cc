// A member on a slow link pulls long events that it has missed.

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

// The parameter is the seed.
class LongPullsTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  static constexpr int kRemote = 7;  // the last host

  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = GetParam();
    return config;
  }
  // The link to the remote member has a queue of one second.
  void Start(uint64_t bytes_per_second) {
    for (int host = 0; host <= kRemote; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.network().SetZone(kRemote, 1);
    cluster_.network().SetLinks(Duration::Millis(10), {bytes_per_second, bytes_per_second});
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(30));
  }
  // Each of the first `senders` hosts sends events while the link drops them. Returns the
  // fragments that then cross the link, as a multiple of those that the remote member lacks.
  double PullCost(int senders, size_t events, size_t bytes) {
    const TimePoint heals = cluster_.now() + Duration::Seconds(3);
    wire::Codec codec("default");
    double fragments = 0;
    cluster_.network().SetFilter([&](int, int to, Transports, std::string_view datagram) {
      wire::Packet packet;
      if (to != kRemote || codec.DecodePacket(datagram, &packet) != wire::Reject::kNone ||
          packet.type != wire::PacketType::kPart)
        return false;
      if (cluster_.now() < heals) return true;
      if (packet.body.starts_with(char{core::events::Fragment::kKind})) ++fragments;
      return false;
    });
    for (int host = 0; host < senders; ++host)
      cluster_.bursts().Send(host, audience_.Next(host, events, bytes));
    cluster_.RunUntil([this] { return audience_.IsAtTheEnd(); }, Duration::Seconds(60));
    cluster_.network().SetFilter(nullptr);
    EXPECT_EQ(audience_.Missing() + audience_.Faults(), "");
    const size_t each = events * core::events::Fragment::CountOf(bytes);
    return fragments / (static_cast<double>(each) * senders);
  }

  Cluster cluster_{Config()};
  Audience audience_{&cluster_};
};

INSTANTIATE_TEST_SUITE_P(Seeds, LongPullsTest, ::testing::Values(1, 2, 3));

TEST_P(LongPullsTest, OnlyOneSupplierKeepsSending) {
  Start(125'000);
  EXPECT_LE(PullCost(1, 20, 30'000), 1.4);
}

TEST_P(LongPullsTest, TheNextPullAllowsForTheTimeThatTheLastOneTook) {
  Start(32'000);
  EXPECT_LE(PullCost(1, 40, 5'000), 1.6);
}

TEST_P(LongPullsTest, ConcurrentPullsAskNoFurtherMembersWhileTheyProgress) {
  Start(32'000);
  EXPECT_LE(PullCost(7, 1, 60'000), 2);
}

}  // namespace
}  // namespace muster::sim
