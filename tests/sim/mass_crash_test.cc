// Members of a small cluster crash together. Some of them were the next observers of the others.

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

constexpr uint64_t kSeeds = 40;

void ExpectOneBatch(int hosts, int crashes, uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  ClusterConfig config;
  config.seed = seed;
  Cluster cluster(config);
  for (int host = 0; host < hosts; ++host) {
    cluster.AddHost("n" + std::to_string(host + 1));
    cluster.config(host).seeds = {DefaultAddress(0)};
  }
  for (int host = 0; host < hosts; ++host) cluster.Start(host);
  ASSERT_TRUE(cluster.RunUntil([&] { return cluster.Agreed(); }, Duration::Seconds(10)));
  // In its first two periods, a member is probed by all its observers. Then they take turns.
  cluster.RunFor(Duration::Millis(3000 + static_cast<int64_t>(seed * 1000 / kSeeds)));

  for (int host = 0; host < crashes; ++host) cluster.faults().Crash(host);
  cluster.RunFor(Duration::Seconds(10));
  std::map<int, std::multiset<uint64_t>> batches;  // by host
  for (const Recorded& recorded : cluster.journal().events()) {
    if (recorded.event.type != core::EventType::kMemberFailed) continue;
    batches[recorded.host].insert(recorded.event.batch);
  }
  for (int host = crashes; host < hosts; ++host) {
    ASSERT_EQ(batches[host].size(), static_cast<size_t>(crashes)) << "host " << host;
    ASSERT_EQ(*batches[host].begin(), *batches[host].rbegin()) << "host " << host;
  }
}

TEST(MassCrashTest, FourCrashesAmongSixteenAreReportedInOneBatch) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) ExpectOneBatch(16, 4, seed);
}

TEST(MassCrashTest, TwoCrashesAmongFiveAreReportedInOneBatch) {
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) ExpectOneBatch(5, 2, seed);
}

}  // namespace
}  // namespace muster::sim
