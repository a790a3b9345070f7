#include "src/core/events/route_trial.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "gtest/gtest.h"

namespace muster::core::events {
namespace {

using Sizes = std::vector<size_t>;

class RouteTrialTest : public ::testing::Test {
 protected:
  size_t size() const { return std::max(window_, trial_.size()); }
  void RoundTrip(int64_t millis, size_t in_transit, bool is_delayed = true) {
    ++order_;
    route_ = trial_.OnResponse({Duration::Millis(millis), is_delayed, in_transit, order_, order_});
  }
  // Fills the window in each round, until a route is proved. Returns the sizes.
  Sizes Run(size_t rounds, int64_t millis, int64_t micros_per_fragment = 0) {
    Sizes sizes;
    while (sizes.size() < rounds && !route_) {
      sizes.push_back(size());
      RoundTrip(millis + static_cast<int64_t>(size()) * micros_per_fragment / 1'000, size());
    }
    return sizes;
  }

  RouteTrial trial_;
  size_t window_ = 2;
  uint64_t order_ = 0;
  std::optional<Duration> route_;
};

TEST_F(RouteTrialTest, ADelayThatDoesNotGrowWithTheWindowIsARoute) {
  EXPECT_EQ(Run(20, 300), (Sizes{2, 2, 2, 3, 5, 11, 26}));
  EXPECT_EQ(route_, Duration::Millis(300));
  EXPECT_EQ(trial_.size(), 0u);
}

TEST_F(RouteTrialTest, ALargeWindowMustDouble) {
  window_ = 80;
  EXPECT_EQ(Run(20, 100), (Sizes{80, 80, 80, 90, 110, 160}));
  EXPECT_EQ(route_, Duration::Millis(100));
}

// A fragment takes 44 ms at 256 kbit/s.
TEST_F(RouteTrialTest, ASlowLinkGetsOneMoreFragmentLessAndLessOften) {
  const Sizes sizes = Run(40, 200, 44'000);
  Sizes rounds_with_a_trial;
  for (size_t round = 0; round < sizes.size(); ++round) {
    EXPECT_LE(sizes[round], 3u);
    if (sizes[round] == 3) rounds_with_a_trial.push_back(round);
  }
  EXPECT_EQ(rounds_with_a_trial, (Sizes{3, 10, 23, 36}));
  EXPECT_EQ(route_, std::nullopt);
}

TEST_F(RouteTrialTest, TheQueueOfAFullLinkIsNoRoute) {
  for (const int64_t micros_per_fragment : {5'500, 1'100, 400}) {
    trial_ = {};
    window_ = 32;
    Run(100, 0, micros_per_fragment);
    EXPECT_EQ(route_, std::nullopt) << micros_per_fragment;
  }
}

TEST_F(RouteTrialTest, AnUnsteadyOrVeryLongDelayGetsNoTrial) {
  for (int64_t round = 0; round < 20; ++round) {
    RoundTrip(round % 2 == 0 ? 250 : 300, 2);
    EXPECT_EQ(trial_.size(), 0u);
  }
  EXPECT_EQ(Run(20, 501), Sizes(20, 2));
}

TEST_F(RouteTrialTest, AResponseWithoutDelayRestartsTheWait) {
  Run(2, 300);
  RoundTrip(300, 2, /*is_delayed=*/false);
  EXPECT_EQ(Run(4, 300), (Sizes{2, 2, 2, 3}));
}

TEST_F(RouteTrialTest, AStepThatIsNotUsedProvesNothing) {
  Run(3, 300);
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(trial_.size(), 3u);
    RoundTrip(300, 2);
  }
  EXPECT_EQ(trial_.size(), 0u);
  EXPECT_EQ(route_, std::nullopt);
}

}  // namespace
}  // namespace muster::core::events
