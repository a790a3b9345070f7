#include "src/cli/run/stop_sequence.h"

#include <gtest/gtest.h>

#include <csignal>
#include <set>
#include <utility>
#include <vector>

namespace muster::cli {
namespace {

class StopSequenceTest : public testing::Test {
 protected:
  using Cause = StopSequence::Cause;
  using Ids = std::vector<pid_t>;
  static constexpr pid_t kCommand = 10;
  static constexpr Duration kFinishTime = Duration::Seconds(5);

  static ProcessTree Plain(pid_t id, ProcessTrees children = {}) {
    return {.id = id, .children = std::move(children)};
  }
  static ProcessTree Server(pid_t id, ProcessTrees children = {}) {
    return {.id = id, .port = ProcessTree::PortUse::kListening, .children = std::move(children)};
  }
  static ProcessTree WithHandler(pid_t id) {
    return {.id = id, .handled = ProcessTree::MaskOf(SIGTERM)};
  }

  Ids Begin(const ProcessTrees& trees, Cause cause = Cause::kRequest) {
    stop_.Begin(trees, cause, now_);
    return std::exchange(signalled_, {});
  }
  Ids AfterOrphaning(const ProcessTrees& orphans) {
    commands_.clear();
    stop_.Step(orphans, now_);
    EXPECT_EQ(signalled_, Ids{}) << "an orphan first gets time to react";
    now_ = now_ + StopSequence::kReactionTime;
    stop_.Step(orphans, now_);
    return std::exchange(signalled_, {});
  }

  TimePoint now_;
  std::set<pid_t> commands_ = {kCommand};
  Ids signalled_;
  StopSequence stop_{&commands_, SIGTERM, kFinishTime,
                     [this](pid_t id, int) { signalled_.push_back(id); }};
};

TEST_F(StopSequenceTest, SignalsOneLevelOfTheProcessTreeAtATimeAndEachOnlyOnce) {
  const ProcessTree master = Server(12, {Server(13)});
  EXPECT_EQ(Begin({Plain(kCommand, {Plain(11, {master}), WithHandler(20)})}), Ids{kCommand});
  EXPECT_EQ(AfterOrphaning({Plain(11, {master}), WithHandler(20)}), Ids{11});
  EXPECT_EQ(AfterOrphaning({master, WithHandler(20)}), Ids{12});
  EXPECT_EQ(AfterOrphaning({master, WithHandler(20)}), Ids{});
  EXPECT_EQ(AfterOrphaning({WithHandler(20)}), Ids{20});
}

TEST_F(StopSequenceTest, AForwardedSignalIsNotRepeated) {
  Begin({Plain(kCommand, {Server(11), WithHandler(20), Plain(21)})});
  EXPECT_EQ(AfterOrphaning({WithHandler(11), WithHandler(20), Plain(21)}), Ids{});
  EXPECT_EQ(AfterOrphaning({WithHandler(20), Plain(21)}), Ids{21});
}

TEST_F(StopSequenceTest, WorkersLoggersAndCleanupJobsGetTimeToFinish) {
  const ProcessTree logger = {.id = 21, .reads_pipe = true};
  Begin({Plain(kCommand, {Server(11), WithHandler(20), logger})});
  const ProcessTrees orphans = {WithHandler(20), logger, Plain(22)};
  EXPECT_EQ(AfterOrphaning(orphans), Ids{});
  stop_.Step(orphans, now_ + kFinishTime);
  EXPECT_EQ(signalled_, (Ids{20, 21, 22}));
}

TEST_F(StopSequenceTest, TheSidecarOfAServerWithoutAWrapperIsStopped) {
  Begin({Server(kCommand, {WithHandler(20)})});
  EXPECT_EQ(AfterOrphaning({WithHandler(20)}), Ids{20});
}

TEST_F(StopSequenceTest, ChildrenAreNotSignalledJustBecauseTheCommandIsSlowToExit) {
  const ProcessTrees trees = {Plain(kCommand, {Server(11)})};
  Begin(trees);
  stop_.Step(trees, now_ + Duration::Seconds(3600));
  EXPECT_EQ(signalled_, Ids{});
}

TEST_F(StopSequenceTest, AfterACrashOnlyALoggerIsNotSignalledImmediately) {
  commands_.clear();
  const ProcessTrees orphans = {
      Server(11), Server(12), WithHandler(20), {.id = 21, .reads_pipe = true}};
  EXPECT_EQ(Begin(orphans, Cause::kCrash), (Ids{11, 12, 20}));
  stop_.Step(orphans, now_ + kFinishTime);
  EXPECT_EQ(signalled_, Ids{21}) << "it must not wait for the servers";
}

TEST_F(StopSequenceTest, EachSignalledJobIsReportedOnce) {
  commands_.clear();
  const ProcessTrees orphans = {Server(11), Plain(20)};
  EXPECT_EQ(stop_.Begin(orphans, Cause::kCrash, now_), StopSequence::Processes{&orphans[1]});
  EXPECT_TRUE(stop_.Step(orphans, now_ + kFinishTime).empty());
}

TEST_F(StopSequenceTest, ASignalFromTheTerminalIsNotRepeated) {
  EXPECT_EQ(Begin({Plain(kCommand, {Server(11)})}, Cause::kGroupSignal), Ids{});
  EXPECT_EQ(AfterOrphaning({Server(11)}), Ids{});
}

}  // namespace
}  // namespace muster::cli
