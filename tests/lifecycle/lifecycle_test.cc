#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "tests/lifecycle/fates.h"

namespace muster::lifecycle {
namespace {

TEST(LifecycleTest, AllAgentsReportTheTrueServiceStateInRandomScenarios) {
  constexpr int kStoriesMax = 3;
  const char* const variable = std::getenv("SEEDS");
  const std::string seeds = variable == nullptr ? "1-100" : variable;
  const std::pair<std::string, std::string> range = absl::StrSplit(seeds, '-');
  uint64_t first = 0, last = 0;
  ASSERT_TRUE(absl::SimpleAtoi(range.first, &first) &&
              absl::SimpleAtoi(range.second.empty() ? range.first : range.second, &last) &&
              first <= last)
      << "SEEDS is '" << seeds << "'; use a number or a range, such as 1-5000";
  int failures = 0;
  for (uint64_t seed = first; seed <= last; ++seed) {
    const Outcome outcome = Play(seed);
    if (!outcome.has_failed) {
      if (first == last) std::cout << outcome.story;
      continue;
    }
    const size_t shown_from = ++failures <= kStoriesMax ? 0 : outcome.story.find("WRONG");
    ADD_FAILURE() << "seed " << seed << ":\n"
                  << outcome.story.substr(shown_from)
                  << "To repeat it: bazel test //tests/lifecycle --test_env=SEEDS=" << seed;
  }
}

TEST(LifecycleTest, ASlowStartAfterARemovedOrExpiredCrashCausesNoServiceDown) {
  for (const uint64_t seed : {6091U, 6515U}) {
    const Outcome outcome = Play(seed);
    EXPECT_FALSE(outcome.has_failed) << outcome.story;
  }
}

}  // namespace
}  // namespace muster::lifecycle
