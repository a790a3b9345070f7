#include "src/sim/world/host_clock.h"

#include "gtest/gtest.h"
#include "src/base/time.h"

namespace muster::sim {
namespace {

constexpr TimePoint AfterBoot(int64_t us) { return TimePoint::FromMicros(1'000'000'000 + us); }

TEST(HostClockTest, AFreshOneIsTrue) {
  const HostClock clock;
  EXPECT_EQ(clock.ToLocal(AfterBoot(5)), AfterBoot(5));
  EXPECT_EQ(clock.ToTrue(AfterBoot(5)), AfterBoot(5));
  EXPECT_TRUE(clock.ToTrue(TimePoint::Never()).is_never());
  EXPECT_EQ(clock.wall_offset(), Duration::Zero());
}

TEST(HostClockTest, SkewGainsOrLosesFromThenOn) {
  HostClock fast;
  fast.SetSkew(AfterBoot(0), 100);
  EXPECT_EQ(fast.ToLocal(AfterBoot(10'000'000)), AfterBoot(10'001'000));
  HostClock slow;
  slow.SetSkew(AfterBoot(0), -100);
  EXPECT_EQ(slow.ToLocal(AfterBoot(10'000'000)), AfterBoot(9'999'000));
  // When the skew ends, the clock keeps its lead.
  fast.SetSkew(AfterBoot(10'000'000), 0);
  EXPECT_EQ(fast.ToLocal(AfterBoot(20'000'000)), AfterBoot(20'001'000));
}

TEST(HostClockTest, AJumpSkipsInstantsAndNeverGoesBack) {
  HostClock clock;
  clock.Jump(AfterBoot(1000), Duration::Micros(500));
  EXPECT_EQ(clock.ToLocal(AfterBoot(1000)), AfterBoot(1500));
  EXPECT_EQ(clock.ToTrue(AfterBoot(900)), AfterBoot(900));
  EXPECT_EQ(clock.ToTrue(AfterBoot(1200)), AfterBoot(1000));  // never shown: it jumped past it
  EXPECT_EQ(clock.ToTrue(AfterBoot(1700)), AfterBoot(1200));
}

TEST(HostClockTest, ToTrueIsTheFirstInstantThatShowsIt) {
  for (const int64_t ppm : {-500'000, -99'999, -100, -1, 1, 100, 99'999, 500'000}) {
    HostClock clock;
    clock.SetSkew(AfterBoot(0), ppm);
    clock.Jump(AfterBoot(70'000), Duration::Micros(333));
    for (int64_t us = 0; us < 200'000; us += 37) {
      const TimePoint local = clock.ToLocal(AfterBoot(70'000)) + Duration::Micros(us);
      const TimePoint at = clock.ToTrue(local);
      ASSERT_GE(clock.ToLocal(at), local) << ppm << " " << us;
      if (at > AfterBoot(70'000)) {
        ASSERT_LT(clock.ToLocal(at - Duration::Micros(1)), local) << ppm << " " << us;
      }
    }
  }
}

TEST(HostClockTest, TheWallClockStepsBothWaysAndTheMonotonicOneDoesNot) {
  HostClock clock;
  clock.StepWall(Duration::Seconds(5));
  clock.StepWall(Duration::Seconds(-7));
  EXPECT_EQ(clock.wall_offset(), Duration::Seconds(-2));
  EXPECT_EQ(clock.ToLocal(AfterBoot(1)), AfterBoot(1));
}

}  // namespace
}  // namespace muster::sim
