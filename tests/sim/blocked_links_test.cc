// The initial synchronization after a full restart, in clusters where every host lacks a link to
// some other host. All hosts must finish it ("become whole"), and none before it has all data. The
// variable LINK_SEEDS sets the number of seeds.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

using IsLinked = std::function<bool(int, int)>;

bool InChain(int a, int b) { return std::abs(a - b) == 1; }
bool InDifferentTiers(int a, int b) { return a % 2 != b % 2; }

class BlockedLinksTest : public ::testing::TestWithParam<int> {
 protected:
  static constexpr int kHolder = 0;

  // Forms a cluster, blocks links, and stops all hosts. Only kHolder has the retained value.
  void Prepare(int hosts, const IsLinked& is_linked) {
    hosts_ = hosts;
    for (int host = 0; host < hosts; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      if (host > 0) cluster_.config(host).seeds = {DefaultAddress(0)};
      cluster_.Start(host);
      cluster_.services().Set(host, "web");
    }
    cluster_.RunFor(Duration::Seconds(20));
    ASSERT_TRUE(cluster_.Agreed());
    std::map<std::vector<int>, std::vector<int>> hosts_by_blocked;
    for (int host = 0; host < hosts; ++host) {
      std::vector<int> blocked;
      for (int other = 0; other < hosts; ++other) {
        if (!is_linked(host, other)) blocked.push_back(other);
      }
      hosts_by_blocked[blocked].push_back(host);
      if (host != kHolder) cluster_.faults().PowerOff(host);
    }
    for (const auto& [blocked, from] : hosts_by_blocked) {
      (void)cluster_.network().Cut(from, blocked, kBoth);
    }
    ASSERT_TRUE(cluster_.events().Send(kHolder, {"config", "main", kValue, true}).status.ok());
    cluster_.RunFor(Duration::Millis(100));
    cluster_.faults().PowerOff(kHolder);
    cluster_.RunFor(Duration::Seconds(5));
  }
  void RestartAll() {
    for (int host = 0; host < hosts_; ++host) cluster_.faults().Restart(host, {});
  }
  // Probes and comparisons still get through, but the value does not.
  void WithholdValue() {
    cluster_.network().SetFilter([](int from, int, Transports, std::string_view bytes) {
      return from == kHolder && bytes.contains(kValue);
    });
  }

  const core::events::Port& events(int host) { return cluster_.events().port(host); }
  const core::events::Port& services(int host) { return cluster_.services().port(host); }
  bool SeesHolder(int host) {
    const core::MemberView* holder =
        cluster_.ViewOf(host, cluster_.node(kHolder).members().self().id());
    return holder != nullptr && holder->is_up();
  }
  // Runs until all hosts are whole, and checks throughout that none hides a missing value.
  bool AllBecomeWhole(Duration limit) {
    const TimePoint began = cluster_.now();
    const auto are_all_whole = [this] {
      bool are_whole = true;
      for (int host = 0; host < hosts_; ++host) {
        const core::Proof proof = events(host).proof();
        if (proof.is_whole && SeesHolder(host) && events(host).retained().empty()) {
          ADD_FAILURE() << "host " << host << " is whole without the value";
          return true;
        }
        are_whole = are_whole && proof.is_whole && services(host).proof().is_whole &&
                    cluster_.UpCount(host) == static_cast<size_t>(hosts_);
      }
      return are_whole;
    };
    const bool are_whole = cluster_.RunUntil(are_all_whole, limit, Duration::Millis(2));
    RecordProperty("whole_after_ms", static_cast<int>((cluster_.now() - began).millis()));
    return are_whole;
  }
  void ExpectAllData() {
    for (int host = 0; host < hosts_; ++host) {
      EXPECT_EQ(events(host).retained().size(), 1U) << "host " << host;
      EXPECT_EQ(services(host).retained().size(), static_cast<size_t>(hosts_)) << "host " << host;
    }
  }

  Cluster cluster_{Config()};

 private:
  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = static_cast<uint64_t>(GetParam());
    config.record_events = false;
    config.watched_observers_max = 0;
    return config;
  }

  static constexpr char kValue[] = "the only copy of this value";
  int hosts_ = 0;
};

TEST_P(BlockedLinksTest, TwoTiersOfTwoHostsSynchronize) {
  Prepare(4, InDifferentTiers);
  RestartAll();
  EXPECT_TRUE(AllBecomeWhole(Duration::Seconds(10)));
  ExpectAllData();
}

TEST_P(BlockedLinksTest, TwoTiersOfTenHostsSynchronize) {
  Prepare(20, InDifferentTiers);
  RestartAll();
  EXPECT_TRUE(AllBecomeWhole(Duration::Seconds(60)));
  ExpectAllData();
}

TEST_P(BlockedLinksTest, AChainOfHostsSynchronizesTheValueOfItsFarEnd) {
  Prepare(5, InChain);
  RestartAll();
  EXPECT_TRUE(AllBecomeWhole(Duration::Seconds(60)));
  ExpectAllData();
}

TEST_P(BlockedLinksTest, NoHostOfAChainIsSynchronizedWhileTheFarEndsValueIsDelayed) {
  Prepare(5, InChain);
  WithholdValue();
  RestartAll();
  EXPECT_FALSE(AllBecomeWhole(Duration::Seconds(60)));
  for (int host = 1; host < 5; ++host) {
    EXPECT_TRUE(SeesHolder(host)) << "host " << host;
    EXPECT_FALSE(events(host).proof().is_whole) << "host " << host;
    EXPECT_TRUE(services(host).proof().is_whole) << "host " << host;
  }
  cluster_.network().SetFilter(nullptr);
  EXPECT_TRUE(AllBecomeWhole(Duration::Seconds(60)));
  ExpectAllData();
}

TEST_P(BlockedLinksTest, ARandomConnectedNetworkSynchronizesDespiteLossAndReordering) {
  Rng rng(static_cast<uint64_t>(GetParam()));
  const int hosts = 4 + static_cast<int>(rng.Below(5));
  // A random tree keeps the network connected, and a quarter of the other links exist too.
  std::vector<uint64_t> links_to_earlier(static_cast<size_t>(hosts));
  for (uint64_t host = 1; host < links_to_earlier.size(); ++host) {
    links_to_earlier[host] = uint64_t{1} << rng.Below(host) | (rng.Next() & rng.Next());
  }
  Prepare(hosts, [&](int a, int b) {
    return (links_to_earlier[static_cast<size_t>(std::max(a, b))] >> std::min(a, b) & 1) != 0;
  });
  cluster_.network().SetLoss(20'000);
  cluster_.network().SetNoise(20'000, 0, 100'000);
  RestartAll();
  EXPECT_TRUE(AllBecomeWhole(Duration::Seconds(90)));
  ExpectAllData();
}

// No host reaches enough members for a sample, and the members do not fit into one report.
class LargeBlockedLinksTest : public BlockedLinksTest {};
TEST_P(LargeBlockedLinksTest, ARingOfSevenTiersSynchronizes) {
  Prepare(70, [](int a, int b) { return (a + 1) % 7 == b % 7 || (b + 1) % 7 == a % 7; });
  RestartAll();
  EXPECT_TRUE(AllBecomeWhole(Duration::Seconds(90)));
  ExpectAllData();
}

int BlockedLinksSeeds() {
  const char* const count = std::getenv("LINK_SEEDS");
  return count != nullptr ? std::atoi(count) : 3;
}
INSTANTIATE_TEST_SUITE_P(Seeds, BlockedLinksTest, ::testing::Range(0, BlockedLinksSeeds()));
INSTANTIATE_TEST_SUITE_P(Seeds, LargeBlockedLinksTest,
                         ::testing::Range(0, 1 + BlockedLinksSeeds() / 50));

}  // namespace
}  // namespace muster::sim
