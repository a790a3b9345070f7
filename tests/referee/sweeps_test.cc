#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <iostream>
#include <optional>
#include <sstream>
#include <string_view>

#include "tests/referee/findings_text.h"
#include "tests/referee/generator.h"
#include "tests/referee/grid.h"
#include "tests/referee/history.h"
#include "tests/referee/play.h"

namespace muster::referee {
namespace {

const bool kIsLong = std::getenv("LONG_SWEEPS") != nullptr;
const int kSeeds = kIsLong ? 1000 : 160;
const int kWideSeeds = kIsLong ? 300 : 50;
// How many scenarios may fail in each of the three tests (README.md). Never raise it.
const int kMostWrong = kIsLong ? 6 : 2;

// Derives the seeds from the test binary, so that results are repeatable, but the core cannot be
// tuned to a fixed set.
int FirstFreshSeed() {
  constexpr int kFirst = 1'000'000;  // lower seeds are for manual runs
  constexpr size_t kChoices = 1'000'000'000;
  std::ostringstream program;
  program << std::ifstream("/proc/self/exe", std::ios::binary).rdbuf();
  EXPECT_FALSE(program.view().empty());
  return kFirst + static_cast<int>(std::hash<std::string_view>()(program.view()) % kChoices);
}

// Prints each failing scenario, and returns their number.
int WrongAmongFresh(decltype(Generate) generate, int count) {
  const int first = FirstFreshSeed();
  std::cout << "seeds " << first << " to " << first + count - 1 << "\n" << std::flush;
  int wrong = 0;
  for (int seed = first; seed < first + count; ++seed) {
    const History history = generate(seed, {});
    const Findings findings = Play(history);
    if (findings.all().empty()) continue;
    ++wrong;
    std::cout << Describe(history, findings) << "\n";
  }
  return wrong;
}

TEST(FreshSeeds, FewRandomScenariosViolateAProperty) {
  EXPECT_LE(WrongAmongFresh(Generate, kSeeds), kMostWrong);
}

TEST(FreshSeeds, FewScenariosWithTagsServicesAndZonesViolateAProperty) {
  EXPECT_LE(WrongAmongFresh(GenerateWide, kWideSeeds), kMostWrong);
}

TEST(FreshSeeds, FewScenariosWithNatsViolateAProperty) {
  EXPECT_LE(WrongAmongFresh(GenerateNat, kWideSeeds), kMostWrong);
}

// Plays every `every`-th scenario of the grid, and returns how many were played.
int PlayGrid(int troubles, int every) {
  int played = 0;
  for (int64_t place = 0; place < GridSize(troubles); place += every) {
    const std::optional<History> history = GridHistory(troubles, place);
    if (!history) continue;
    const Findings findings = Play(*history);
    EXPECT_EQ(Broken(findings), "") << Describe(*history, findings);
    ++played;
  }
  return played;
}

TEST(Grid, NoSingleFaultViolatesAProperty) { EXPECT_GT(PlayGrid(1, 1), 100); }

TEST(Grid, NoSampledPairOfFaultsViolatesAProperty) { EXPECT_GT(PlayGrid(2, 47), 1000); }

}  // namespace
}  // namespace muster::referee
