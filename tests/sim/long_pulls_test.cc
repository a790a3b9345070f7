// A member on a slow link pulls long events that it has missed.

#include <cstddef>
#include <cstdint>
#include <set>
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

TEST_P(LongPullsTest, ConcurrentPullsKeepTheirSuppliers) {
  Start(32'000);
  EXPECT_LE(PullCost(7, 1, 60'000), 2);
}

class LongValuePullsTest : public ::testing::TestWithParam<uint64_t> {};

INSTANTIATE_TEST_SUITE_P(Seeds, LongValuePullsTest, ::testing::Values(1, 2, 3));

TEST_P(LongValuePullsTest, ANewMemberFetchesManyWithFewDuplicates) {
  constexpr int kRemote = 7;
  constexpr size_t kValues = 24;
  constexpr size_t kBytes = 60'000;
  ClusterConfig config;
  config.seed = GetParam();
  Cluster cluster(config);
  for (int host = 0; host < kRemote; ++host) cluster.AddHost("n" + std::to_string(host + 1));
  cluster.StartTogether();
  cluster.RunFor(Duration::Seconds(12));
  for (size_t i = 0; i < kValues; ++i) {
    core::events::Draft value;
    value.name = "config";
    value.key = std::to_string(i);
    value.is_retained = true;
    value.payload = std::string(kBytes, 'a');
    ASSERT_TRUE(cluster.events().Send(static_cast<int>(i) % kRemote, value).status.ok());
  }
  cluster.RunFor(Duration::Seconds(12));

  cluster.AddHost("remote");
  cluster.config(kRemote).seeds = {DefaultAddress(0)};
  cluster.network().SetZone(kRemote, 1);
  cluster.network().SetLinks(Duration::Millis(20), {64'000, 32'000});
  size_t bytes = 0;
  cluster.network().SetFilter([&](int, int to, Transports, std::string_view datagram) {
    if (to == kRemote) bytes += datagram.size();
    return false;
  });
  std::set<std::string> keys;
  cluster.events().SetListener([&](int host, const core::EventReport& report) {
    if (host == kRemote && report.event && report.event->name == "config")
      keys.insert(report.event->key);
  });
  cluster.Start(kRemote);
  cluster.RunUntil([&] { return keys.size() == kValues; }, Duration::Seconds(60));
  EXPECT_EQ(keys.size(), kValues);
  EXPECT_LE(bytes, 3 * kValues * kBytes) << "including those that the full queue drops";
}

}  // namespace
}  // namespace muster::sim
