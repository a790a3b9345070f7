#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "tests/referee/generator.h"
#include "tests/referee/history.h"
#include "tests/referee/minimiser.h"
#include "tests/referee/play.h"

namespace muster::referee {
namespace {

constexpr int kSeeds = 300;
constexpr int kSeedsInACase = 25;

// The properties that are broken, such as "2 5". Empty if none is.
std::string Broken(const Findings& findings) {
  std::vector<std::string> broken;
  for (const char* property : {"1", "2", "3", "4", "5", "6"}) {
    if (findings.Has(property)) broken.emplace_back(property);
  }
  return absl::StrJoin(broken, " ");
}

std::string Describe(const History& history, const Findings& findings) {
  return "bazel run //tests/sim:referee -- --history='" + ToText(history) + "'\n" +
         absl::StrJoin(findings.all(), "\n", absl::PairFormatter(" | "));
}

std::map<int, std::string> KnownWrong() {
  std::map<int, std::string> known;
  std::ifstream file("tests/referee/known_wrong.txt");
  EXPECT_TRUE(file.is_open());
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    const std::pair<std::string, std::string> row = absl::StrSplit(line, ": ");
    known[std::stoi(row.first)] = row.second;
  }
  return known;
}

class Seeds : public testing::TestWithParam<int> {};

// A seed that has become right must leave the list, so that it cannot go wrong again unseen.
TEST_P(Seeds, OnlyTheKnownOnesAreWrong) {
  std::map<int, std::string> known = KnownWrong();
  for (int seed = GetParam(); seed < GetParam() + kSeedsInACase; ++seed) {
    const History history = Generate(seed);
    const Findings findings = Play(history);
    EXPECT_EQ(Broken(findings), known[seed]) << Describe(history, findings);
  }
}

INSTANTIATE_TEST_SUITE_P(From, Seeds, testing::Range(1, kSeeds, kSeedsInACase),
                         testing::PrintToStringParamName());

class Histories : public testing::TestWithParam<std::pair<const char*, const char*>> {};

TEST_P(Histories, BreakNoPropertyAndNoInvariant) {
  const absl::StatusOr<History> history = ParseHistory(GetParam().second);
  ASSERT_TRUE(history.ok()) << history.status();
  const Findings findings = Play(*history, {.checks_cores = true});
  EXPECT_EQ(Broken(findings), "") << Describe(*history, findings);
}

INSTANTIATE_TEST_SUITE_P(
    Hard, Histories,
    testing::Values(
        std::pair("NothingHappens", "n=5 join=1"),
        std::pair("ALinkBetweenTwoRacksBreaksTwice",
                  "n=6 join=1; cut at=10 len=12 times=2 gap=10 hosts=1,2,3"),
        std::pair("ASmallRackIsCutOffThreeTimes",
                  "n=12 join=1; cut at=10 len=14 times=3 gap=10 hosts=1,2,3"),
        std::pair("AHostIsForgotten", "n=4 forget=60 join=1; cut at=10 len=120 hosts=3"),
        std::pair(
            "AHostIsForgottenOnProbation",
            "seed=670 n=8 forget=87 join=1 ppm=1000; cut at=72 len=16 times=4 gap=16 hosts=7"),
        std::pair("HalvesForgetEachOther", "n=4 forget=60 join=1; cut at=10 len=80 hosts=1,4"),
        std::pair("HalvesWithoutSeedsForgetEachOther",
                  "seed=904 n=7 forget=71; cut at=46 len=84 hosts=1,4,7"),
        std::pair("ASplitAmongManyDeadMembers", "n=4 dead=600; cut at=70 len=14 hosts=1,2"),
        std::pair("AHostFreezesAgainAndAgain",
                  "n=5 join=1; pause at=10 len=15 times=4 gap=10 hosts=4"),
        std::pair("VotersDieOrCannotHear",
                  "seed=330 n=3 join=1; cut at=34 len=121 hosts=2; churn at=76 len=3 times=5 gap=2 "
                  "how=2"),
        std::pair("AMemberMissesARemoval",
                  "seed=351 n=6 join=1; remove at=10 len=26 how=1 hosts=5; loss at=35 len=10 "
                  "how=73 hosts=4"),
        std::pair("AVoteEndsAfterTheVerdict",
                  "seed=70541 n=5 forget=64 join=0 ppm=1000; loss at=37 len=22 how=74 hosts=4; "
                  "semi at=43 len=19 hosts=4,2; loss at=65 len=64 how=79 hosts=4")),
    [](const auto& parameter) { return parameter.param.first; });

TEST(HistoryText, EachHistoryIsReadAsItWasPrinted) {
  for (int seed = 1; seed <= kSeeds; ++seed) {
    const absl::StatusOr<History> read = ParseHistory(ToText(Generate(seed)));
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_TRUE(*read == Generate(seed)) << ToText(*read);
  }
}

TEST(HistoryText, WrongWordsAreNamed) {
  const auto error = [](const char* text) {
    return std::string(ParseHistory(text).status().message());
  };
  EXPECT_EQ(error("n=4; cutt at=1"), "'cutt' is no kind of trouble, and no field");
  EXPECT_EQ(error("n=four"), "'n=four' needs a number");
  EXPECT_EQ(error("n=1"), "'n=1' is not 2 to 64");
  EXPECT_EQ(error("n=4;at=1"), "'at=1' names no kind of trouble");
  EXPECT_EQ(error("n=4; semi at=1 hosts=2"), "'semi' needs at least 2 hosts, of 1 to 4");
  EXPECT_EQ(error("n=4; cut at=1 hosts=5"), "'cut' needs at least 1 hosts, of 1 to 4");
}

// The list of known seeds means nothing if the seeds change their meaning.
TEST(Generator, ASeedKeepsItsHistory) {
  EXPECT_EQ(
      ToText(Generate(3)),
      "seed=3 n=13 forget=69 join=0 key=1; off at=29 len=15 hosts=7,1,5,8,3; pause at=35 len=24 "
      "times=4 gap=9 hosts=3; cut at=55 len=18 times=4 gap=14 hosts=3; pause at=57 len=97 hosts=3");
}

TEST(Minimiser, KeepsOnlyWhatMakesTheHistoryWrong) {
  const History large = *ParseHistory(
      "n=9 forget=70 key=1 ppm=1000; pause at=5 len=9 hosts=2; "
      "cut at=10 len=12 times=4 gap=5 how=2 hosts=3,8; off at=50 len=9 hosts=1");
  const History small = Minimise(large, [](const History& history) {
    for (const Trouble& trouble : history.troubles) {
      if (trouble.kind == Kind::kCut && trouble.times >= 2) return true;
    }
    return false;
  });
  EXPECT_EQ(ToText(small),
            "seed=1 n=3 forget=86400 join=1; cut at=10 len=12 times=2 gap=5 hosts=3");
}

}  // namespace
}  // namespace muster::referee
