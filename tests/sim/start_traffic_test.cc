// The requests of the initial synchronization when all hosts of a new cluster start together.

#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "src/core/events/messages.h"
#include "src/sim/cluster.h"
#include "src/wire/codec.h"

namespace muster::sim {
namespace {

class StartTrafficTest : public ::testing::Test {
 protected:
  void Start(int hosts) {
    for (int i = 0; i < hosts; ++i) {
      const int host = cluster_.AddHost("n" + std::to_string(cluster_.size() + 1));
      if (host > 0) cluster_.config(host).seeds = {DefaultAddress(0)};
      cluster_.Start(host);
    }
  }
  bool IsRequest(std::string_view bytes) {
    wire::Packet packet;
    return codec_.DecodePacket(bytes, &packet) == wire::Reject::kNone &&
           packet.body.starts_with(char{core::events::Ask::kKind});
  }
  bool IsSynchronized(int host) {
    return cluster_.UpCount(host) == cluster_.size() &&
           cluster_.events().port(host).proof().is_whole &&
           cluster_.services().port(host).proof().is_whole;
  }

  wire::Codec codec_{"default"};
  Cluster cluster_{ClusterConfig()};
};

// If each pair of hosts compared its events and its services, a host would send 31 requests.
TEST_F(StartTrafficTest, AHostComparesItsDataWithOnlyAFewPeers) {
  constexpr int kHosts = 32;
  int requests = 0;
  cluster_.network().SetFilter([&](int, int, Transports, std::string_view bytes) {
    requests += IsRequest(bytes) ? 1 : 0;
    return false;
  });
  Start(kHosts);
  cluster_.RunFor(Duration::Seconds(1));
  for (int host = 0; host < kHosts; ++host) EXPECT_TRUE(IsSynchronized(host)) << "host " << host;
  EXPECT_GE(requests, kHosts);
  EXPECT_LE(requests, 14 * kHosts);
}

// A peer drops a request if it does not know the sender yet. It may never send one of its own,
// because another peer has reported the sender as matched.
TEST_F(StartTrafficTest, AnUnansweredRequestIsRepeatedPromptlyAfterManyMatches) {
  constexpr int kNewcomer = 8;
  for (int host = 0; host < kNewcomer; ++host) {
    Start(1);
    cluster_.RunFor(Duration::Millis(500));
  }
  int requests = 0;
  cluster_.network().SetFilter([&](int from, int to, Transports, std::string_view bytes) {
    if (from == 1 && to == kNewcomer && IsRequest(bytes)) ++requests;
    return from == kNewcomer && to == 1;
  });
  Start(1);
  cluster_.RunFor(Duration::Millis(400));
  EXPECT_GE(requests, 6);  // three each for events and services
}

TEST_F(StartTrafficTest, DistantHostsDoNotRepeatARequestBeforeItsResponseCanArrive) {
  constexpr int kHosts = 32;
  int requests = 0;
  cluster_.network().SetFilter([&](int, int, Transports, std::string_view bytes) {
    requests += IsRequest(bytes) ? 1 : 0;
    return false;
  });
  Start(kHosts);
  for (int host = 0; host < kHosts; ++host) {
    cluster_.network().SetHostDelay(host, Duration::Millis(50), Duration::Millis(50));
  }
  cluster_.RunFor(Duration::Seconds(5));
  for (int host = 0; host < kHosts; ++host) EXPECT_TRUE(IsSynchronized(host)) << "host " << host;
  EXPECT_LE(requests, 17 * kHosts);
}

}  // namespace
}  // namespace muster::sim
