#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/referee/findings_text.h"
#include "tests/referee/generator.h"
#include "tests/referee/history.h"
#include "tests/referee/minimiser.h"
#include "tests/referee/play.h"

namespace muster::referee {
namespace {

// Returns variants of a scenario: adjacent seeds, and each fault a second earlier or later.
std::vector<History> Neighbours(const History& history) {
  std::vector<History> all;
  for (const int step : {-1, 1}) {
    all.push_back(history);
    all.back().seed += step;
    for (size_t index = 0; index < history.troubles.size(); ++index) {
      all.push_back(history);
      all.back().troubles[index].at += step;
    }
  }
  return all;
}

class Histories : public testing::TestWithParam<std::pair<const char*, const char*>> {};

TEST_P(Histories, ViolateNoPropertyAndNoInvariant) {
  const absl::StatusOr<History> history = ParseHistory(GetParam().second);
  ASSERT_TRUE(history.ok()) << history.status();
  const Findings findings = Play(*history, {.checks_cores = true});
  EXPECT_EQ(Broken(findings), "") << Describe(*history, findings);
}

TEST_P(Histories, SmallVariationsViolateNoProperty) {
  const absl::StatusOr<History> history = ParseHistory(GetParam().second);
  ASSERT_TRUE(history.ok()) << history.status();
  for (const History& neighbour : Neighbours(*history)) {
    const Findings findings = Play(neighbour);
    EXPECT_EQ(Broken(findings), "") << Describe(neighbour, findings);
  }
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
        std::pair("AMuteHostFlaps",
                  "seed=56 n=5 join=1; cut at=70 len=14 times=3 gap=14 how=2 hosts=4"),
        std::pair("ChurnDoesNotHideAForgottenHost",
                  "seed=200745 n=3 forget=83; churn at=18 len=2 times=2 gap=3 how=26; cut at=25 "
                  "len=104 hosts=2"),
        std::pair("AMuteHostIsNotAccused",
                  "seed=209087 n=3 join=1; cut at=59 len=129 how=2 hosts=1,3; off at=63 len=9999 "
                  "how=1 hosts=3"),
        std::pair("AllRestartDuringALongSplit",
                  "seed=208534 n=4 forget=80; cut at=57 len=126 hosts=2,4; off at=89 len=24 how=1 "
                  "hosts=3,2,4,1"),
        std::pair("VotersDieOrCannotHear",
                  "seed=330 n=3 join=1; cut at=34 len=121 hosts=2; churn at=76 len=3 times=5 gap=2 "
                  "how=2"),
        std::pair("AMemberMissesARemoval",
                  "seed=351 n=6 join=1; remove at=10 len=26 how=1 hosts=5; loss at=35 len=10 "
                  "how=73 hosts=4"),
        std::pair(
            "ARestoreHidesEarlierEvents",
            "seed=8 n=4 join=1; off at=53 len=107 hosts=1; restore at=63 len=14 gap=19 hosts=4"),
        std::pair("MostMembersDieAgainAndAgain",
                  "seed=100061 n=3 join=1; churn at=21 len=2 times=4 gap=2 how=29"),
        std::pair(
            "UdpComesBack",
            "seed=100198 n=3 join=1; cut at=11 len=77 how=3 hosts=3; restore at=26 len=18 hosts=3"),
        std::pair("ARemovalMeansARunThatWasNotSeen",
                  "seed=173 n=3 join=1; restore at=26 len=21 gap=6 hosts=2; cut at=48 len=115 "
                  "hosts=1; remove at=68 len=20 hosts=2"),
        std::pair("OnlyADiskKnowsOfARemoval",
                  "seed=101753 n=3 join=1; cut at=30 len=20 hosts=1,3; remove at=34 len=10 "
                  "hosts=3; off at=49 len=24 gap=13 how=1 hosts=1,3"),
        std::pair("AHostIsCutOffUntilALeaveIsForgotten",
                  "seed=100820 n=3 forget=60 join=1; cut at=22 len=76 hosts=2; leave at=31 "
                  "len=9999 hosts=1"),
        std::pair("AHostFreezesOnceAfterASplit",
                  "seed=265 n=9 join=1 rtt=42 zone=2,9; cut at=24 len=20 hosts=2,9; pause at=84 "
                  "len=7 hosts=8"),
        std::pair("ADeafHostChangesItsTags",
                  "seed=388 n=4 join=1 changes=1; cut at=29 len=45 how=1 hosts=4"),
        std::pair("AMuteHostMissesACrash",
                  "seed=805 n=5 join=1; cut at=23 len=94 how=2 hosts=2; off at=57 len=9999 how=1 "
                  "hosts=3"),
        std::pair("AHostGoesAwayDuringASecondSplit",
                  "seed=672 n=11 join=1 rtt=94 zone=1,11; cut at=25 len=19 times=2 gap=7 "
                  "hosts=1,11; away at=57 len=112 hosts=4")),
    [](const auto& parameter) { return parameter.param.first; });

INSTANTIATE_TEST_SUITE_P(
    FormerMembers, Histories,
    testing::Values(
        std::pair("ASenderLeavesAndAllRestart",
                  "seed=1024221 n=3 join=1; cut at=23 len=84 how=2 hosts=1; leave at=45 len=9999 "
                  "hosts=3; off at=64 len=11 hosts=2,3,1"),
        std::pair(
            "ASenderFailsAndAllRestart",
            "seed=1603749 n=7 forget=86400 join=1; pause at=114 len=82 hosts=7; remove at=128 "
            "len=20 how=1 hosts=6; off at=144 len=9 how=1 hosts=7,5,6,2,4,1,3"),
        std::pair("AMuteHostImposesAProbationAndForgetsTheMember",
                  "seed=52073 n=3 forget=60 join=1; loss at=10 len=12 how=60 hosts=3; cut at=16 "
                  "len=80 how=2 hosts=1")),
    [](const auto& parameter) { return parameter.param.first; });

INSTANTIATE_TEST_SUITE_P(
    NatsAndLateNews, Histories,
    testing::Values(
        std::pair("AllSourcesChange",
                  "n=12 join=1 key=1 changes=1; source at=10 len=9999 hosts=1,2,3,4,5,6; port "
                  "at=10 len=9999 hosts=7,8,9,10,11,12; off at=60 len=20 hosts=3"),
        std::pair(
            "OnlyANewSourcePortLeadsToAHost",
            "n=4 join=1 changes=1; port at=10 len=9999 how=1 hosts=3; off at=60 len=20 hosts=3"),
        std::pair("HostsBehindNatsRestartDuringASplit",
                  "n=4; source at=10 len=9999 hosts=1,2,3,4; cut at=20 len=126 hosts=2,3; off "
                  "at=30 len=20 how=1 hosts=2,3"),
        std::pair("AHostOnlyDialsOut", "n=4 join=1 changes=1; dialout at=10 len=120 hosts=1"),
        std::pair(
            "AHostWithoutUdpFreezesTwice",
            "n=5 join=1; tcp at=10 len=9999 hosts=4; pause at=30 len=9 times=2 gap=15 hosts=4"),
        std::pair("ASplitEndsForTcpAlone",
                  "seed=291 n=11; tcp at=50 len=9999 hosts=2,11; cut at=73 len=20 hosts=2,11"),
        std::pair("AStreamBringsASuspicionWithItsVerdict",
                  "seed=695 n=8 join=1; cut at=39 len=6 times=2 gap=13 hosts=4,6; tcp at=40 "
                  "len=102 hosts=4,6"),
        std::pair("ABarArrivesLate",
                  "n=4 join=1; pause at=15 len=49 hosts=2; cut at=61 len=22 how=1 hosts=1,2"),
        std::pair("AVoteEndsAfterTheVerdict",
                  "seed=70541 n=5 forget=64 join=0 ppm=1000; loss at=37 len=22 how=74 hosts=4; "
                  "semi at=43 len=19 hosts=4,2; loss at=65 len=64 how=79 hosts=4"),
        std::pair("AHostWithoutUdpMissesARemoval",
                  "seed=820724 n=4 join=1; remove at=44 len=10 how=1 hosts=4; cut at=53 len=25 "
                  "how=3 hosts=1"),
        std::pair("TheOnlyMateHasNoUdp",
                  "seed=830084 n=4 join=1; tcp at=16 len=9999 hosts=1; cut at=89 len=8 times=2 "
                  "gap=17 hosts=1,2")),
    [](const auto& parameter) { return parameter.param.first; });

INSTANTIATE_TEST_SUITE_P(
    Overlaps, Histories,
    testing::Values(
        std::pair("OneSicknessCountsOnce",
                  "n=3 join=1; pause at=10 len=22 hosts=3; cut at=16 len=72 how=1 hosts=3"),
        std::pair("AllOthersAreOffOrFrozen",
                  "n=4 join=1; cut at=79 len=40 hosts=4; cut at=98 len=7 times=2 gap=21 hosts=1,2; "
                  "pause at=107 len=21 times=2 gap=10 hosts=3; off at=142 len=22 hosts=2,1"),
        std::pair("AFrozenHostWakesAfterALeaveIsHidden",
                  "n=3 forget=76 join=1; cut at=14 len=102 hosts=1,2; leave at=62 len=9999 "
                  "hosts=2; pause at=71 len=112 hosts=3"),
        std::pair(
            "AFrozenHostMissesALeave",
            "n=4 forget=60 join=1; pause at=10 len=123 hosts=2; leave at=26 len=9999 hosts=4"),
        std::pair("ARemovalMeansOneRun",
                  "n=3 join=1; cut at=12 len=73 hosts=3; off at=17 len=9 how=1 hosts=2,1; remove "
                  "at=43 len=28 hosts=2"),
        std::pair(
            "AllObserversOfADeadHostAreSuspects",
            "seed=700061 n=6 join=1 rtt=127 zone=1,4,5; churn at=11 len=3 how=18; leave at=12 "
            "len=9999 hosts=5; cut at=14 len=23 hosts=1,4,5; semi at=26 len=22 hosts=4,5"),
        std::pair("TheOnlyLinkLeadsToALossyHost",
                  "n=4 join=1; cut at=10 len=25 how=2 hosts=1,2; loss at=22 len=12 how=60 hosts=3"),
        std::pair("BlockedUdpIsNoLoss",
                  "seed=52829 n=3 forget=60 join=1; semi at=10 len=25 hosts=3,2; cut at=11 len=25 "
                  "how=3 hosts=1"),
        std::pair("ARestoredHostHoldsValuesOfItsLostRun",
                  "seed=83097 n=3 forget=60 join=1; restore at=10 len=12 hosts=1; cut at=20 len=12 "
                  "hosts=1,2"),
        std::pair("ALossyHostIsBarredBeforeItKnows",
                  "seed=169341098 n=6 forget=70; loss at=10 len=60 how=73 hosts=1"),
        std::pair("TheOnlyMateIsAway",
                  "n=4 join=1; away at=10 len=12 how=2 hosts=1; cut at=11 len=80 hosts=1,2"),
        std::pair("TheOnlyMateIsOnProbation",
                  "n=4 join=1; cut at=10 len=12 times=2 gap=10 how=1 hosts=1; cut at=27 len=12 "
                  "times=2 gap=10 hosts=1,2"),
        std::pair("OnlyDeafHostsAreHeard",
                  "seed=14580 n=4 join=1; cut at=10 len=25 how=1 hosts=1,2; semi at=11 len=25 "
                  "how=1 hosts=3,2"),
        std::pair("TheOnlyMateIsLossy",
                  "seed=61808 n=4 join=1; cut at=10 len=12 times=2 gap=10 hosts=1,2; loss at=27 "
                  "len=40 how=75 hosts=1"),
        std::pair("AGapHidesAFork",
                  "seed=63621 n=3 forget=60 join=1; restore at=10 len=12 gap=10 how=1 hosts=3; off "
                  "at=16 len=25 hosts=1"),
        std::pair("OnlyOneMemberOfManyReachesAHost",
                  "seed=903003 n=24 ppm=1000; semi at=67 len=20 hosts=19,17")),
    [](const auto& parameter) { return parameter.param.first; });

INSTANTIATE_TEST_SUITE_P(
    LoneHosts, Histories,
    testing::Values(
        std::pair("ASuspectOutlastsTwoCuts",
                  "seed=1038632 n=3 join=1 ppm=1000; cut at=16 len=21 times=3 gap=4 hosts=2; cut "
                  "at=27 len=18 times=3 gap=22 hosts=1,3; churn at=41 len=2 times=15 gap=3 how=2; "
                  "pause at=62 len=22 hosts=1; cut at=86 len=5 hosts=2"),
        std::pair("AnObserverIsCutOffBeforeItsVerdicts",
                  "seed=1004769 n=3 join=1; loss at=79 len=14 how=81 hosts=1; churn at=89 len=4 "
                  "times=3 gap=2 how=17; cut at=91 len=25 hosts=2,3"),
        std::pair("TwoHostsBarEachOther",
                  "seed=1011644 n=3 join=1; remove at=30 len=27 hosts=2; cut at=55 len=22 times=4 "
                  "gap=5 hosts=1,2"),
        std::pair("TwoLinksBreakOneAfterTheOther",
                  "seed=1040932 n=3 join=1; semi at=23 len=18 how=1 hosts=3,2; semi at=48 len=127 "
                  "hosts=2,3"),
        std::pair("AHostIsCutOffForLongerThanItRemembers",
                  "seed=1040148 n=3 forget=62 join=1; cut at=69 len=126 how=1 hosts=2"),
        std::pair("AHostMovesDuringItsProbation",
                  "seed=1103141 n=3 join=1 profile=0 changes=1; cut at=11 len=21 times=2 gap=7 "
                  "hosts=3; move at=42 len=8 hosts=3"),
        std::pair("ALossyHostMoves",
                  "seed=1101474 n=3 join=1 profile=0 changes=1; loss at=30 len=89 how=81 hosts=3; "
                  "move at=54 len=9 hosts=3"),
        std::pair("ALocalClusterHealsInTime",
                  "seed=1102497 n=4 join=0 ppm=1000 profile=0 changes=1; off at=20 len=102 "
                  "hosts=2; cut at=60 len=24 gap=8 hosts=2,3; cut at=70 len=5 hosts=1"),
        std::pair("AHostGoesAwayBeforeItHasAllServices",
                  "seed=1101996 n=16 join=1 profile=0 changes=1; off at=45 len=3 gap=1 how=1 "
                  "hosts=6,7,3,12,15,1,13,8,5,2,9,10,4,16,14,11; away at=57 len=18 how=2 hosts=6")),
    [](const auto& parameter) { return parameter.param.first; });

INSTANTIATE_TEST_SUITE_P(
    Starts, Histories,
    testing::Values(
        std::pair(
            "AllRestartAfterTheHalvesForgotEachOther",
            "n=4 forget=60; cut at=19 len=83 hosts=1,4; off at=86 len=13 how=1 hosts=2,4,3,1"),
        std::pair("ALossyHostIsForgotten",
                  "seed=930968 n=11 forget=73 join=1; loss at=20 len=95 how=74 hosts=1"),
        std::pair("ARestartForgetsWhichEventsWereDropped",
                  "seed=933588 n=3 join=1; off at=10 len=94 how=1 hosts=2; leave at=60 len=9999 "
                  "hosts=3; off at=77 len=7 gap=2 how=1 hosts=1,3,2"),
        std::pair("AHostThatIsAwayChangesItsServicesBehindACut",
                  "seed=945544 n=7 join=1 profile=2 changes=1; cut at=51 len=57 times=3 gap=51 "
                  "hosts=4; away at=147 len=360 how=2 hosts=4"),
        std::pair("TheProbeOfAFarJoinerIsLost",
                  "seed=1100237 n=22 join=0 key=1 ppm=1000 profile=2 rtt=293 zone=1,2,3,4,8,17,22"),
        std::pair("ALoneHostMeetsOnlyShortLivedOnes",
                  "seed=921539 n=3 join=1; cut at=27 len=51 hosts=1,2; churn at=30 len=2 times=5 "
                  "gap=5 how=24"),
        std::pair("AHostOfAQuickClusterStartsWithoutANetwork",
                  "seed=30 n=3 join=1 profile=0; restore at=18 len=10 gap=27 how=1 hosts=1; move "
                  "at=41 len=6 how=1 hosts=1")),
    [](const auto& parameter) { return parameter.param.first; });

TEST(HistoryText, GeneratedScenariosRoundTripThroughText) {
  for (int seed = 1; seed <= 300; ++seed) {
    for (const History& history : {Generate(seed), GenerateWide(seed), GenerateNat(seed)}) {
      const absl::StatusOr<History> read = ParseHistory(ToText(history));
      ASSERT_TRUE(read.ok()) << read.status();
      EXPECT_TRUE(*read == history) << ToText(*read);
    }
  }
}

TEST(HistoryText, ParseErrorsNameTheInvalidToken) {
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

// Seeds in bug reports are useful only while each seed keeps generating the same scenario.
TEST(Generator, TheScenarioOfASeedIsStable) {
  EXPECT_EQ(
      ToText(Generate(3)),
      "seed=3 n=13 forget=69 join=0 key=1; off at=29 len=15 hosts=7,1,5,8,3; pause at=35 len=24 "
      "times=4 gap=9 hosts=3; cut at=55 len=18 times=4 gap=14 hosts=3; pause at=57 len=97 hosts=3");
  EXPECT_EQ(ToText(GenerateWide(3)),
            "seed=3 n=3 forget=77 join=1 changes=1; pause at=10 len=23 times=2 gap=15 hosts=2; "
            "move at=20 len=11 hosts=3; restore at=26 len=8 gap=4 hosts=3; cut at=28 len=1 times=3 "
            "gap=12 hosts=2,3; cut at=87 len=84 hosts=1");
}

TEST(Minimiser, KeepsOnlyWhatCausesTheViolation) {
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
