// Tests the code that decides whether an agent leaks.

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "bench/soak/trend.h"
#include "bench/soak/usage_log.h"

namespace muster::bench {
namespace {

TEST(Trend, IsTheLineThroughThePoints) {
  Trend trend;
  EXPECT_EQ(trend.Slope(), 0);
  trend.Add(1e9, 5);
  EXPECT_EQ(trend.Slope(), 0);
  for (int i = 1; i <= 10; ++i) trend.Add(1e9 + i, 5 + 3 * i);
  EXPECT_NEAR(trend.Slope(), 3, 1e-9);
  EXPECT_NEAR(trend.Rise(), 30, 1e-9);
}

TEST(Trend, EvensOutNoise) {
  Trend trend;
  for (int i = 0; i < 1000; ++i) trend.Add(i, 100 + 2 * i + (i % 2 == 0 ? 5 : -5));
  EXPECT_NEAR(trend.Slope(), 2, 0.01);
}

// The first `lasting` descriptors are the same at each look. The others are open only at this one.
std::set<std::string> Open(int lasting, int passing = 0, int look = 0) {
  std::set<std::string> open;
  for (int fd = 0; fd < lasting + passing; ++fd) {
    open.insert(std::to_string(fd) + " socket " + (fd < lasting ? "" : std::to_string(look)));
  }
  return open;
}

// The use of two agents in half an hour, in which the second one grows.
absl::Status GrowBy(double kib, double descriptors) {
  UsageLog log("", 2);
  for (int i = 0; i <= 30; ++i) {
    const AgentUse use = {.seconds = 60.0 * i, .private_kib = 1000, .descriptors = Open(20)};
    log.Add(0, "n1", use, true);
    AgentUse growing = use;
    growing.private_kib += static_cast<int64_t>(kib * i / 30);
    growing.descriptors = Open(20 + static_cast<int>(descriptors * i / 30));
    log.Add(1, "n2", growing, true);
  }
  return log.CheckTrends();
}

TEST(UsageLog, NamesAgentsThatGrow) {
  EXPECT_TRUE(GrowBy(0, 0).ok());
  EXPECT_TRUE(GrowBy(450, 1).ok()) << "less than 1 MiB and 4 descriptors an hour";
  const std::string memory(GrowBy(700, 0).message());
  EXPECT_NE(memory.find("n2: memory rises by 1"), std::string::npos) << memory;
  EXPECT_EQ(memory.find("n1"), std::string::npos) << memory;
  const std::string descriptors(GrowBy(0, 12).message());
  EXPECT_NE(descriptors.find("n2: open descriptors rise by 2"), std::string::npos) << descriptors;
}

TEST(UsageLog, AStepInAShortRunIsNoTrend) {
  UsageLog log("", 1);
  for (int i = 0; i <= 6; ++i) {
    log.Add(0, "n1", {.seconds = 10.0 * i, .private_kib = i < 3 ? 1000 : 1190}, true);
  }
  EXPECT_TRUE(log.CheckTrends().ok());
}

TEST(UsageLog, CountsOnlyDescriptorsThatStayOpen) {
  UsageLog log("", 2);
  for (int i = 0; i < 6; ++i) {
    log.Add(0, "busy", {.seconds = 10.0 * i, .descriptors = Open(21, i < 3 ? 0 : 3, i)}, true);
    log.Add(1, "leaky", {.seconds = 10.0 * i, .descriptors = Open(21 + i, 5 - i, i)}, true);
  }
  const std::string growing(log.CheckTrends().message());
  EXPECT_EQ(growing.find("busy"), std::string::npos) << growing;
  EXPECT_NE(growing.find("leaky: open descriptors rise"), std::string::npos) << growing;
}

}  // namespace
}  // namespace muster::bench
