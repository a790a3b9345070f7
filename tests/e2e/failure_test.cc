// What all other agents show after a crash, pause, leave or restart.

#include <gtest/gtest.h>

#include <algorithm>
#include <ostream>

#include "absl/strings/str_cat.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

// The harness sees an event a moment after the agent. Both use the same clock.
constexpr Duration kSlack = Duration::Millis(20);

struct Timing {
  const char* profile;
  Duration tolerance;
};

void PrintTo(const Timing& timing, std::ostream* out) { *out << timing.profile; }

class Failure : public testing::TestWithParam<Timing> {
 protected:
  Failure() : cluster_(GetParam().profile) {}
  Duration tolerance() const { return GetParam().tolerance; }
  Duration detection() const { return tolerance() + Duration::Seconds(2); }

  // When agent `at` reported, after `since_us`, that `member` failed; 0 if it did not. Waits for
  // the event, because the list of members can be faster.
  int64_t FailedAt(size_t at, const std::string& member, int64_t since_us) {
    int64_t failed_us = 0;
    const auto is_seen = [&] {
      for (const SeenEvent& event : cluster_.Events(at)) {
        if (event.type != "member.failed" || event.member != member) continue;
        if (event.arrived_us < since_us) continue;
        failed_us = event.arrived_us;
        return true;
      }
      return false;
    };
    EXPECT_TRUE(WaitUntil(kTestDeadline, is_seen)) << member << " at n" << at + 1;
    return failed_us;
  }

  Cluster cluster_;
};

TIMING_TEST_P(Failure, KilledAgentIsFailedAtAllOthersInTimeAndNotBefore, kSuspicionStall) {
  ASSERT_OK(cluster_.StartChain(5));
  ASSERT_OK(cluster_.WatchAll());
  const int64_t killed_us = WallMicros();
  cluster_[2].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n3"}, "failed")) << cluster_.Describe();
  for (const size_t other : {0, 1, 3, 4}) {
    const int64_t failed_us = FailedAt(other, "n3", killed_us);
    const Duration took = Duration::Micros(failed_us - killed_us);
    EXPECT_GE((took + kSlack).micros(), tolerance().micros()) << "too early at n" << other + 1;
    EXPECT_LE(took.micros(), detection().micros()) << "too late at n" << other + 1;
    EXPECT_EQ(cluster_.watcher(other).CountType("member.failed"), 1) << "a false failure";
    EXPECT_EQ(cluster_.watcher(other).CountType("member.suspected", "n3"), 1);
  }
}

TIMING_TEST_P(Failure, PauseBelowToleranceIsForgiven, kSuspicionStall) {
  ASSERT_OK(cluster_.StartChain(5));
  ASSERT_OK(cluster_.WatchAll());
  const auto no_failure = [&] { return cluster_.CountEvents("member.failed") == 0; };
  for (int round = 0; round < 3; ++round) {
    cluster_[1].Pause();
    EXPECT_TRUE(HoldsFor(tolerance() * 6 / 10, no_failure)) << cluster_.Describe();
    cluster_[1].Resume();
    EXPECT_TRUE(HoldsFor(tolerance() / 2, no_failure)) << cluster_.Describe();
  }
  EXPECT_TRUE(HoldsFor(tolerance() + Duration::Seconds(1), no_failure)) << cluster_.Describe();
  EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
}

TIMING_TEST_P(Failure, PauseAboveToleranceFailsReturnsAndAccusesNobody, kSuspicionStall) {
  ASSERT_OK(cluster_.StartChain(5));
  ASSERT_OK(cluster_.WatchAll());
  cluster_[3].Pause();
  ASSERT_TRUE(cluster_.WaitAllSee({"n4"}, "failed", detection() + Duration::Seconds(5)))
      << cluster_.Describe();
  cluster_[3].Resume();
  ASSERT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  const auto nobody_else_accused = [&] {
    for (size_t i = 0; i < cluster_.size(); ++i) {
      const int accused = cluster_.watcher(i).Count([](const SeenEvent& event) {
        return (event.type == "member.suspected" || event.type == "member.failed") &&
               event.member != "n4";
      });
      if (accused > 0) return false;
    }
    return true;
  };
  EXPECT_TRUE(HoldsFor(tolerance() + Duration::Seconds(1), nobody_else_accused))
      << cluster_.Describe();
  EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
  for (const size_t other : {0, 1, 2, 4}) {
    EXPECT_EQ(cluster_.watcher(other).CountType("member.returned", "n4"), 1) << "at n" << other + 1;
  }
}

// The kernel of the dead agent's host refuses connections. This proves that the network works, so
// the only survivor does not wait longer than usual.
TIMING_TEST_P(Failure, OneOfTwoAgentsSeesTheOtherDie, kShortStall) {
  ASSERT_OK(cluster_.StartChain(2));
  ASSERT_OK(cluster_.Watch(0));
  const int64_t killed_us = WallMicros();
  cluster_[1].Kill();
  ASSERT_TRUE(cluster_.WaitAllSee({"n2"}, "failed", tolerance() * 2 + Duration::Seconds(3)))
      << cluster_.Describe();
  const Duration took = Duration::Micros(FailedAt(0, "n2", killed_us) - killed_us);
  EXPECT_GE((took + kSlack).micros(), tolerance().micros());
  EXPECT_TRUE(cluster_[0].running());
}

// A frozen process answers nothing. With only two agents, the other one cannot know which of them
// has lost the network, so it waits twice the tolerance.
TIMING_TEST_P(Failure, OneOfTwoAgentsWaitsTwiceAsLongForASilentOne, kShortStall) {
  ASSERT_OK(cluster_.StartChain(2));
  ASSERT_OK(cluster_.Watch(0));
  const int64_t paused_us = WallMicros();
  cluster_[1].Pause();
  ASSERT_TRUE(cluster_.WaitAllSee({"n2"}, "failed", tolerance() * 2 + Duration::Seconds(4)))
      << cluster_.Describe();
  const Duration took = Duration::Micros(FailedAt(0, "n2", paused_us) - paused_us);
  EXPECT_GE((took + kSlack).micros(), (tolerance() * 2).micros());
  cluster_[1].Resume();
  EXPECT_TRUE(cluster_.WaitWhole()) << cluster_.Describe();
}

INSTANTIATE_TEST_SUITE_P(Profiles, Failure,
                         testing::Values(Timing{"local", Duration::Seconds(1)},
                                         Timing{"lan", Duration::Seconds(4)}),
                         [](const auto& parameter) { return parameter.param.profile; });

TIMING_TEST(Leave, BySignalIsShownLeftAndNeverFailed, kSuspicionStall) {
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(4));
  ASSERT_OK(cluster.WatchAll());
  cluster[1].Terminate();
  const std::optional<int> code = cluster[1].WaitExit();
  ASSERT_TRUE(code.has_value()) << cluster.Describe();
  EXPECT_EQ(*code, 0) << cluster[1].Log();
  EXPECT_TRUE(cluster.WaitAllSee({"n2"}, "left", Duration::Seconds(2))) << cluster.Describe();
  // Long enough to fail the member, if it were still probed.
  EXPECT_TRUE(HoldsFor(Duration::Seconds(4), [&] {
    return cluster.CountEvents("member.failed") == 0 &&
           cluster.CountEvents("member.suspected") == 0;
  })) << cluster.Describe();
  EXPECT_TRUE(cluster.AllSee({"n2"}, "left")) << cluster.Describe();
}

TIMING_TEST(Leave, ByCommandReportsTheReceiptsAndEndsTheAgent, kShortStall) {
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(4));
  ASSERT_OK(cluster.WatchAll());
  const CommandResult left = cluster[2].Run({"leave", "-o", "json"});
  EXPECT_EQ(left.exit_code, 0) << left.err;
  const nlohmann::json answer = nlohmann::json::parse(left.out, nullptr, false);
  ASSERT_TRUE(answer.is_object()) << left.out;
  EXPECT_EQ(answer.value("asked", 0), 3);
  EXPECT_EQ(answer.value("confirmed", 0), 3);
  const std::optional<int> code = cluster[2].WaitExit();
  ASSERT_TRUE(code.has_value()) << cluster.Describe();
  EXPECT_EQ(*code, 0) << cluster[2].Log();
  EXPECT_TRUE(cluster.WaitAllSee({"n3"}, "left", Duration::Seconds(2))) << cluster.Describe();
  EXPECT_EQ(cluster.CountEvents("member.failed"), 0);
}

TEST(Leave, AndComeBackAlive) {
  Cluster cluster("local", kNeverFail);
  ASSERT_OK(cluster.StartChain(3));
  const MemberRow before = cluster[0].Members()["n2"];
  ASSERT_TRUE(cluster[1].WaitRemembers());
  cluster[1].Terminate();
  ASSERT_TRUE(cluster[1].WaitExit().has_value());
  ASSERT_TRUE(cluster.WaitAllSee({"n2"}, "left")) << cluster.Describe();
  ASSERT_OK(cluster.StartAgent(1, /*with_join=*/false));
  ASSERT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  EXPECT_EQ(cluster[0].Members()["n2"].id, before.id);
  EXPECT_GT(cluster[0].Members()["n2"].incarnation, before.incarnation);
}

class Restart : public testing::TestWithParam<bool> {};

// The parameter says whether the others have already reported the crash.
TEST_P(Restart, FromDiskNeedsNoJoinFlagAndKeepsItsIdentity) {
  const bool after_verdict = GetParam();
  Cluster cluster("local", after_verdict ? kFailOnlyKilled : kNeverFail);
  ASSERT_OK(cluster.StartChain(5));
  ASSERT_OK(cluster.WatchAll());
  const MemberRow before = cluster[0].Members()["n4"];
  ASSERT_TRUE(cluster[3].WaitRemembers());
  cluster[3].Kill();
  if (after_verdict) {
    ASSERT_TRUE(cluster.WaitAllSee({"n4"}, "failed")) << cluster.Describe();
  }
  ASSERT_OK(cluster.StartAgent(3, /*with_join=*/false));
  const auto renewed_everywhere = [&] {
    for (size_t i = 0; i < cluster.size(); ++i) {
      const MemberRow row = cluster[i].Members()["n4"];
      if (row.status != "alive" || row.incarnation <= before.incarnation) return false;
    }
    return true;
  };
  EXPECT_TRUE(WaitUntil(kTestDeadline, renewed_everywhere)) << cluster.Describe();
  EXPECT_TRUE(cluster.WaitWhole()) << cluster.Describe();
  EXPECT_EQ(cluster[0].Members()["n4"].id, before.id);
  EXPECT_EQ(cluster[0].Members().size(), 5u) << "a second entry\n" << cluster.Describe();
  const int failures = after_verdict ? 4 : 0;
  WaitUntil(kTestDeadline, [&] { return cluster.CountEvents("member.failed") >= failures; });
  EXPECT_EQ(cluster.CountEvents("member.failed"), failures) << cluster.Describe();
}

INSTANTIATE_TEST_SUITE_P(Verdict, Restart, testing::Bool(), [](const auto& parameter) {
  return parameter.param ? "AfterTheVerdict" : "AtOnce";
});

TEST(Outage, AfterAWholeOutageAllMeetAgain) {
  Cluster cluster("local");
  ASSERT_OK(cluster.StartChain(4));
  for (size_t i = 0; i < cluster.size(); ++i) {
    ASSERT_TRUE(cluster[i].WaitRemembers());
  }
  for (size_t i = 0; i < cluster.size(); ++i) cluster[i].Kill();
  for (size_t i = 0; i < cluster.size(); ++i) ASSERT_OK(cluster[i].Start(/*with_join=*/false));
  for (size_t i = 0; i < cluster.size(); ++i) ASSERT_TRUE(cluster[i].WaitReady());
  EXPECT_TRUE(cluster.WaitWhole()) << cluster.Describe();
}

TEST(ForceLeave, TurnsAFailedMemberIntoLeftAndPruneDropsIt) {
  Cluster cluster("local", kFailOnlyKilled);
  ASSERT_OK(cluster.StartChain(4));
  ASSERT_TRUE(cluster[3].WaitRemembers());
  cluster[3].Kill();
  ASSERT_TRUE(cluster.WaitAllSee({"n4"}, "failed")) << cluster.Describe();
  const CommandResult forced = cluster[1].Run({"force-leave", "n4"});
  EXPECT_EQ(forced.exit_code, 0) << forced.err;
  EXPECT_TRUE(cluster.WaitAllSee({"n4"}, "left")) << cluster.Describe();
  const CommandResult pruned = cluster[2].Run({"force-leave", "n4", "--prune"});
  EXPECT_EQ(pruned.exit_code, 0) << pruned.err;
  const auto gone = [&] {
    return cluster[0].StatusOf("n4").empty() && cluster[1].StatusOf("n4").empty() &&
           cluster[2].StatusOf("n4").empty() && cluster[0].Members().size() == 3;
  };
  EXPECT_TRUE(WaitUntil(kTestDeadline, gone)) << cluster.Describe();
  // The member can come back, because its agent had only crashed.
  ASSERT_OK(cluster.StartAgent(3, /*with_join=*/false));
  EXPECT_TRUE(cluster.WaitWhole()) << cluster.Describe();
}

}  // namespace
}  // namespace muster::e2e
