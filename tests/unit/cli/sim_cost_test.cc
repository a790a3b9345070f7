#include "src/cli/settings/sim_cost.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <new>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "src/cli/settings/memory_room.h"
#include "src/sim/run/plan.h"
#include "tests/testing/temp_folder.h"

namespace muster::cli {
namespace {

sim::Plan PlanWith(int members) {
  sim::Plan plan;
  plan.members = members;
  plan.duration = Duration::Seconds(10);
  return plan;
}

TEST(SimCostTest, EstimatesMatchMeasuredTimeAndMemory) {
  struct Measured {
    int members;
    double seconds, mib;
  };
  for (const Measured& run : {Measured{1000, 6, 175}, {2000, 37, 446}, {3000, 99, 787}}) {
    const SimCost cost = SimCost::Of(PlanWith(run.members));
    EXPECT_NEAR(sim::InSeconds(cost.total), run.seconds, 5 + run.seconds / 10);
    EXPECT_NEAR(static_cast<double>(cost.bytes >> 20), run.mib, run.mib / 20);
  }
  EXPECT_EQ(SimCost::Of(PlanWith(10'000)).ToText(),
            "about 18 min (18 min of it for startup) and 7.2 GiB of memory");
}

TEST(SimCostTest, TheMemoryErrorSuggestsAClusterSizeThatFits) {
  const MemoryRoom room = {int64_t{6} << 30, "'ulimit -v'", "raise it"};
  const std::optional<Failure> refusal = CheckMemory(PlanWith(20'000), room);
  ASSERT_TRUE(refusal);
  EXPECT_EQ(refusal->fact, "20000 members need about 27.4 GiB; 'ulimit -v' allows 6.0 GiB");
  EXPECT_EQ(refusal->remedy, "use --members 8600, or raise it");
  sim::Plan plan = PlanWith(8600);
  EXPECT_FALSE(CheckMemory(plan, room));
  plan.actions.emplace_back().deed = sim::Deed::kJoin;
  plan.actions.back().count = 1000;
  EXPECT_TRUE(CheckMemory(plan, room)) << "members that join later count, too";
}

TEST(MemoryRoomTest, TheTightestLimitCounts) {
  const TempFolder root;
  const auto after = [&root](const std::string& file, const std::string& text) {
    const std::filesystem::path path = root / file;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
    const MemoryRoom room = FindMemoryRoom(root.path());
    return std::to_string(room.bytes) + " " + room.limit;
  };
  EXPECT_EQ(FindMemoryRoom(root.path()).bytes, MemoryRoom().bytes) << "nothing is known";
  const std::string machine = "102400 the free memory of this machine";
  EXPECT_EQ(after("proc/meminfo", "MemFree: 1 kB\nMemAvailable:   100 kB\n"), machine);
  after("proc/self/cgroup", "4:memory:/docker/1f\n0::/a/b\n");
  EXPECT_EQ(after("sys/fs/cgroup/a/b/memory.max", "max\n"), machine);
  after("sys/fs/cgroup/a/memory.stat", "anon 1000\nfile 50000\n");
  EXPECT_EQ(after("sys/fs/cgroup/a/memory.max", "90000\n"), "89000 the memory limit of the cgroup");
  // Inside a container, its own cgroup is the root.
  EXPECT_EQ(after("sys/fs/cgroup/memory/memory.limit_in_bytes", "80000\n"),
            "80000 the memory limit of the cgroup");
  after("proc/self/status", "VmSize:\t 10 kB\nVmData:\t 2 kB\n");
  EXPECT_EQ(after("proc/self/limits",
                  "Max data size  unlimited  unlimited  bytes\n"
                  "Max address space  70240  unlimited  bytes\n"),
            "60000 'ulimit -v'");
  EXPECT_EQ(after("proc/self/limits", "Max data size  1000  unlimited  bytes\n"), "0 'ulimit -d'");
}

TEST(OutOfMemoryDeathTest, AFailedAllocationExitsWithTheConfiguredError) {
  const std::new_handler before = std::get_new_handler();
  {
    const OutOfMemoryExit guard({errors::kFailed, "no memory", "", "use less"});
    EXPECT_EXIT(std::get_new_handler()(), testing::ExitedWithCode(1), "error: no memory");
  }
  EXPECT_EQ(std::get_new_handler(), before);
}

}  // namespace
}  // namespace muster::cli
