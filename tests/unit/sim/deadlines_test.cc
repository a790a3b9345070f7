#include "src/sim/world/deadlines.h"

#include <memory>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/core/common/member_record.h"
#include "tests/unit/sim/echo_process.h"

namespace muster::sim {
namespace {

// Host 0 runs a process with a deadline every 100 ms.
class DeadlinesTest : public ::testing::Test {
 protected:
  DeadlinesTest() : hosts_(Rng(1)), deadlines_(&timeline_, hosts_) {
    HostConfig config;
    config.seeds = {DefaultAddress(1)};
    config.factory = [this](const ProcessStart& start) {
      return std::make_unique<EchoProcess>(start, &notes_);
    };
    hosts_.Add(std::move(config), hosts_.FreshDisk());
    deadlines_.AddHost();
    Boot();
    deadlines_.Arm(0);
  }
  void Boot() {
    hosts_[0].Boot(timeline_.now(), 1, 1, &pool_);
    deadlines_.Begin(0);
    hosts_[0].process()->OnStart(timeline_.now(), outputs_);
  }
  // For each event of the next second, when it came, or -1 if it was not due.
  std::vector<int64_t> Events() {
    std::vector<int64_t> events;
    const auto handle = [&](const SimEvent& event) {
      const int64_t ms = (timeline_.now() - Timeline::kStart).millis();
      events.push_back(deadlines_.IsDue(event) ? ms : -1);
    };
    while (timeline_.Step(Timeline::kStart + Duration::Seconds(1), handle)) {
    }
    return events;
  }

  core::RecordPool pool_;
  std::vector<EchoProcess::Note> notes_;
  Timeline timeline_;
  HostTable hosts_;
  Deadlines deadlines_;
  Outputs outputs_;
};

TEST_F(DeadlinesTest, OneEventIsQueuedHoweverOftenTheProcessIsCalled) {
  deadlines_.Arm(0);
  deadlines_.Arm(0);
  EXPECT_EQ(Events(), (std::vector<int64_t>{100}));
}

TEST_F(DeadlinesTest, ALateProcessIsServedLateAndHasNotMissedIt) {
  deadlines_.SetLateness(0, Duration::Millis(50));
  EXPECT_EQ(deadlines_.next(0), Timeline::kStart + Duration::Millis(100));
  EXPECT_EQ(deadlines_.latest(0), Timeline::kStart + Duration::Millis(150));
  EXPECT_EQ(Events(), (std::vector<int64_t>{-1, 150}));
}

TEST_F(DeadlinesTest, AClockThatJumpsBringsTheDeadlineForward) {
  hosts_[0].clock.Jump(timeline_.now(), Duration::Millis(40));
  deadlines_.ArmAnew(0);
  EXPECT_EQ(Events(), (std::vector<int64_t>{60, -1}));
}

TEST_F(DeadlinesTest, TheDeadlineOfAnEarlierProcessIsVoid) {
  hosts_[0].End(timeline_.now(), Exit::kKilled);
  Boot();
  EXPECT_EQ(Events(), (std::vector<int64_t>{-1}));
}

}  // namespace
}  // namespace muster::sim
