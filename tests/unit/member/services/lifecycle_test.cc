#include "src/member/services/lifecycle.h"

#include <gtest/gtest.h>

#include "src/model/service_reasons.h"

namespace muster::member {
namespace {

using model::Phase;
using model::ServiceStatus;
using enum Lifecycle::Downtime;

constexpr Duration kStartPeriod = Duration::Seconds(90);
constexpr char kFailed[] = "the application failed with exit code 1";

class LifecycleTest : public testing::Test {
 protected:
  LifecycleTest() { Begin(); }

  void Begin(bool has_check = true) { life_.Begin(now_ + kStartPeriod, has_check); }
  void Pass(Duration span) {
    now_ += span;
    if (now_ >= life_.next()) life_.Run(now_);
  }
  void Crash(Lifecycle::Downtime downtime = kNone) {
    life_.Reported(now_, ServiceStatus::kDown, kFailed, downtime);
    life_.End(now_, false, downtime);
  }
  model::Condition condition() const { return life_.condition(kNone); }

  TimePoint now_ = TimePoint::FromMicros(1'000'000);
  Lifecycle life_;
};

TEST_F(LifecycleTest, FailedChecksCountOnlyAfterTheStartPeriod) {
  life_.Checked(now_, false, kNone);
  Pass(kStartPeriod - Duration::Millis(1));
  EXPECT_EQ(life_.phase(), Phase::kStarting);
  Pass(Duration::Millis(1));
  EXPECT_EQ(life_.phase(), Phase::kBroken);
  EXPECT_EQ(condition().crashes, 0);
}

TEST_F(LifecycleTest, TheStartPeriodLastsUntilTheFirstResult) {
  Pass(kStartPeriod * 2);
  EXPECT_EQ(life_.phase(), Phase::kStarting);
  life_.Checked(now_, false, kNone);
  EXPECT_EQ(life_.phase(), Phase::kBroken);
}

TEST_F(LifecycleTest, AnOutageCountsOnceIfTheCheckFailsBeforeTheCrashIsReported) {
  life_.Reported(now_, ServiceStatus::kUp, "", kNone);
  life_.Reported(now_, ServiceStatus::kDown, "connection refused", kNone);
  Crash();
  EXPECT_EQ(condition(), (model::Condition{.phase = Phase::kBroken, .crashes = 1}));
}

TEST_F(LifecycleTest, OutagesDetectedOnlyByAHealthCheckAreReportedIfTheyRepeat) {
  for (const int expected : {0, 2, 3}) {
    life_.Checked(now_, true, kNone);
    life_.Checked(now_, false, kNone);
    EXPECT_EQ(condition().crashes, expected);
    EXPECT_EQ(condition().has_inferred_crashes, expected > 0);
  }
}

TEST_F(LifecycleTest, TheCrashCountIsCappedAndResetsAfterTenQuietMinutes) {
  for (int i = 0; i < 20; ++i) {
    Pass(Lifecycle::kForgetCrashesAfter - Duration::Seconds(1));
    Begin(false);
    Crash();
  }
  EXPECT_EQ(condition().crashes, model::Condition::kCrashesMax);
  Pass(Lifecycle::kForgetCrashesAfter);
  EXPECT_EQ(condition(), model::Condition{.phase = Phase::kBroken});
  EXPECT_TRUE(life_.has_crashed());
}

TEST_F(LifecycleTest, ADisconnectIsACrashOnlyIfAStopWouldHaveBeenAnnounced) {
  life_.End(now_, false, kNone);
  EXPECT_EQ(condition(), model::Condition{.phase = Phase::kBroken});
  EXPECT_FALSE(life_.has_crashed());
  Begin();
  life_.End(now_, true, kNone);
  EXPECT_TRUE(life_.has_crashed());
  Begin();
  life_.Reported(now_, ServiceStatus::kDraining, "", kNone);
  life_.End(now_, true, kNone);
  EXPECT_EQ(life_.phase(), Phase::kStopped);
}

TEST_F(LifecycleTest, MaintenanceHidesAFailedCheckButNoCrash) {
  life_.Checked(now_, true, kMaintenance);
  life_.Checked(now_, false, kMaintenance);
  EXPECT_EQ(life_.phase(kMaintenance), Phase::kStopped);
  Crash(kMaintenance);
  EXPECT_EQ(life_.phase(kMaintenance), Phase::kBroken);
}

TEST_F(LifecycleTest, NothingIsACrashWhileTheHostIsAway) {
  life_.Reported(now_, ServiceStatus::kUp, "", kNone);
  Crash(kAway);
  EXPECT_EQ(condition(), model::Condition{.phase = Phase::kStopped});
}

}  // namespace
}  // namespace muster::member
