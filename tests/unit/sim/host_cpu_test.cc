#include "gtest/gtest.h"
#include "src/sim/world/host_clock.h"

namespace muster::sim {
namespace {

TEST(HostCpuTest, ACoreOfItsOwnIsNeverUsedUp) {
  HostCpu cpu;
  for (int i = 0; i < 1000; ++i) EXPECT_TRUE(cpu.Charge());
  EXPECT_TRUE(cpu.is_on());
}

TEST(HostCpuTest, ASliceEndsWithTheInputThatUsesItUp) {
  HostCpu cpu;
  cpu.SetShare({Duration::Millis(10), Duration::Millis(3), Duration::Millis(1)});
  EXPECT_FALSE(cpu.is_on());
  for (int slice = 0; slice < 2; ++slice) {
    cpu.BeginSlice();
    EXPECT_TRUE(cpu.Charge());
    EXPECT_TRUE(cpu.Charge());
    EXPECT_FALSE(cpu.Charge());
    EXPECT_FALSE(cpu.is_on());
  }
  cpu.SetShare({});
  EXPECT_TRUE(cpu.is_on());
  EXPECT_EQ(cpu.changes(), 2u);
}

}  // namespace
}  // namespace muster::sim
