// The faults of a process, its machine and its clock. Each fault has a counter.

#include "src/sim/host_faults.h"

#include <string>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"
#include "tests/unit/sim/echo_process.h"

namespace muster::sim {
namespace {

class FaultTest : public EchoTest {
 protected:
  // Local time of the first such note since the start; -1: none.
  int64_t FirstMs(int host, const std::string& text) const {
    for (const Note& note : notes_[host]) {
      if (note.text == text) return (note.at - start_).millis();
    }
    return -1;
  }
  void RunMs(int64_t ms) { cluster_.RunFor(Duration::Millis(ms)); }
  HostFaultCounts counts() const { return cluster_.faults().counts(); }

  const TimePoint start_ = cluster_.now();
};

TEST_F(FaultTest, ABlockedSenderHasItsTimersAndItsSendsLeaveLater) {
  RunMs(50);
  cluster_.faults().Block(1);
  RunMs(1000);
  EXPECT_EQ(Count(1, "tick"), 10);
  EXPECT_EQ(Count(1, "blocked"), 10);
  EXPECT_EQ(Count(0, "ping of 100"), 0);
  EXPECT_EQ(counts().blocked_sends, 11u);  // and the stream that it opened
  EXPECT_EQ(counts().blocked_deadlines, 10u);
  cluster_.faults().Unblock(1);
  EXPECT_EQ(Count(1, "late 1"), 1);
  EXPECT_EQ(FirstMs(1, "late 10"), 1050);
  EXPECT_EQ(FirstMs(1, "unblocked"), 1050);
  RunMs(49);
  EXPECT_EQ(Count(0, "ping of 100"), 10);
  EXPECT_EQ(Count(1, "pong of 60"), 10);
  EXPECT_EQ(Count(0, "hello of 300"), 1);
}

TEST_F(FaultTest, ABlockedReceiverGetsAllThatWaitedInOrder) {
  RunMs(150);
  cluster_.faults().Block(0);
  RunMs(1000);
  EXPECT_EQ(Count(0, "ping of 100"), 1);
  EXPECT_EQ(Count(1, "tick"), 11);
  EXPECT_EQ(counts().held_inputs, 10u);
  cluster_.faults().Unblock(0);
  EXPECT_EQ(Count(0, "ping of 100"), 1);
  // One input every 10 us. The others wait.
  cluster_.faults().Inject(DefaultAddress(1), 0, "late");
  cluster_.RunFor(Duration::Micros(89));
  EXPECT_EQ(Count(0, "ping of 100"), 10);
  EXPECT_EQ(Count(0, "late of 4"), 0);
  cluster_.RunFor(Duration::Micros(10));
  EXPECT_EQ(Count(0, "ping of 100"), 11);
  EXPECT_EQ(Count(0, "late of 4"), 0);
  cluster_.RunFor(Duration::Micros(1));
  EXPECT_EQ(Count(0, "late of 4"), 1);
  RunMs(20);
  EXPECT_EQ(Count(1, "pong of 60"), 11);
}

TEST_F(FaultTest, AProcessThatIsBlockedAgainReadsTheRestOfItsBacklogLater) {
  RunMs(150);
  cluster_.faults().Block(0);
  RunMs(1000);
  cluster_.faults().Unblock(0);
  cluster_.RunFor(Duration::Micros(25));
  EXPECT_EQ(Count(0, "ping of 100"), 4);
  cluster_.faults().Block(0);
  cluster_.RunFor(Duration::Micros(500));
  EXPECT_EQ(Count(0, "ping of 100"), 4);
  cluster_.faults().Unblock(0);
  cluster_.RunFor(Duration::Micros(500));
  EXPECT_EQ(Count(0, "ping of 100"), 11);
}

TEST_F(FaultTest, ABlockedProcessSeesThatInputWaits) {
  RunMs(100);
  cluster_.faults().Block(1);  // its first ping is under way
  RunMs(500);
  EXPECT_EQ(Count(1, "tick with more"), 5);
}

TEST_F(FaultTest, BlockingIsOfOneProcessAndEndsWithIt) {
  cluster_.faults().Block(1);
  cluster_.faults().Block(1);
  cluster_.faults().Restart(1, {});
  EXPECT_FALSE(cluster_.host(1).is_blocked());
  RunMs(150);
  EXPECT_EQ(Count(0, "ping of 100"), 1);
  cluster_.faults().Crash(1);
  cluster_.faults().Block(1);
  cluster_.faults().Unblock(1);
  EXPECT_EQ(Count(1, "unblocked"), 0);
}

TEST_F(FaultTest, AFrozenProcessHasNoTimers) {
  RunMs(50);
  cluster_.faults().Pause(1);
  RunMs(1000);
  EXPECT_EQ(Count(1, "tick"), 0);
  cluster_.faults().Resume(1);
  RunMs(1);
  EXPECT_EQ(FirstMs(1, "tick"), 1050);
  EXPECT_EQ(counts().late_deadlines, 1u);
}

TEST_F(FaultTest, AStarvedProcessRunsInItsSlicesOnly) {
  cluster_.faults().SetCpu(1, {Duration::Millis(384), Duration::Millis(3), Duration::Micros(50)});
  RunMs(384 * 10);
  // Its timer is due every 100 ms and served once a period.
  EXPECT_GE(Count(1, "tick"), 9);
  EXPECT_LE(Count(1, "tick"), 10);
  EXPECT_GE(counts().cpu_slices, 9u);
  EXPECT_GE(counts().late_deadlines, 8u);
  EXPECT_GE(Count(1, "pong of 60"), 8);
  EXPECT_TRUE(cluster_.checkers().violations().empty());
  const int64_t ticks = Count(1, "tick");
  cluster_.faults().SetCpu(1, {});
  RunMs(1001);
  EXPECT_GE(Count(1, "tick"), ticks + 10);
}

TEST_F(FaultTest, ASliceEndsWhenItIsUsedUpAndTheRestWaitsForTheNext) {
  // Three inputs fit.
  cluster_.faults().SetCpu(0, {Duration::Seconds(2), Duration::Millis(3), Duration::Millis(1)});
  cluster_.RunUntil([this] { return counts().cpu_slices == 1; }, Duration::Seconds(3));
  RunMs(10);
  const size_t before = notes_[0].size();
  cluster_.RunUntil([this] { return counts().cpu_slices == 2; }, Duration::Seconds(3),
                    Duration::Millis(1));
  RunMs(5);
  EXPECT_EQ(notes_[0].size(), before + 3);
  EXPECT_FALSE(cluster_.host(0).inbox().empty());
}

TEST_F(FaultTest, AFastClockTicksMoreOften) {
  cluster_.faults().SetClockSkew(1, 100'000);
  RunMs(10'000);
  EXPECT_NEAR(static_cast<double>(Count(1, "tick")), 110, 1);
  EXPECT_EQ(cluster_.LocalTime(1), start_ + Duration::Millis(11'000));
  EXPECT_EQ(cluster_.LocalTime(0), start_ + Duration::Millis(10'000));
  cluster_.faults().SetClockSkew(1, -100'000);
  RunMs(10'000);
  EXPECT_NEAR(static_cast<double>(Count(1, "tick")), 200, 1);
  EXPECT_EQ(counts().clock_changes, 2u);
  EXPECT_TRUE(cluster_.checkers().violations().empty());
}

TEST_F(FaultTest, AClockThatJumpsMakesDeadlinesDueAtOnce) {
  RunMs(10);
  cluster_.faults().JumpClock(1, Duration::Millis(500));
  RunMs(1);
  EXPECT_EQ(FirstMs(1, "tick"), 510);
  EXPECT_EQ(counts().clock_changes, 1u);
  EXPECT_TRUE(cluster_.checkers().violations().empty());
}

}  // namespace
}  // namespace muster::sim
