#include "src/agent/restart/lifecycle.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "src/agent/common/error_codes.h"
#include "src/base/error.h"

namespace muster::agent {
namespace {

using Calls = std::vector<std::string>;

// An agent whose steps end only when the test says so.
class SteppedAgent : public Lifecycle::Steps {
 public:
  void Restart() {
    lifecycle.Restart([this](const auto& version) { answer = version; });
  }
  // False: no step of a restart waits.
  bool EndStep() {
    if (waiting_ == nullptr) return false;
    std::exchange(waiting_, nullptr)();
    return true;
  }
  void EndAllSteps() {
    while (EndStep()) {
    }
  }
  void EndLeave() {
    if (!is_leaving_ || std::exchange(has_left_, true)) return;
    lifecycle.OnLeft();
    if (api_knows_leave_) lifecycle.Stop(ExitCode::kOk);
  }
  // As POST /v1/leave. The API serves open connections until it is handed over.
  void LeaveByApi() {
    api_knows_leave_ = !is_leaving_ && !is_api_closed_;
    is_leaving_ = true;
  }
  size_t Count(const char* call) const {
    return static_cast<size_t>(std::count(calls.begin(), calls.end(), call));
  }

  void TryProgram(Lifecycle::Tried tried) override {
    Begin("try", [this, tried] { tried(program); });
  }
  void SaveIdentity(std::function<void(const absl::Status&)> saved) override {
    Begin("identity", [this, saved] { saved(disk); });
  }
  void HandOverApi(Lifecycle::Then then) override {
    is_api_closed_ = true;
    Begin("hand over", std::move(then));
  }
  bool ChangesCluster() override { return changes_cluster; }
  bool LeaveOldCluster() override {
    is_leaving_ = true;
    Begin("leave old", [this] { EndLeave(); });
    return true;
  }
  void SaveAll(std::function<void(bool)> then) override {
    Begin("save", [this, then] { then(!disk_hangs); });
  }
  void ReplaceProgram() override { calls.emplace_back("replace"); }
  absl::Status ReopenApi() override {
    calls.emplace_back("reopen");
    is_api_closed_ = false;
    return reopening;
  }
  bool is_member_leaving() const override { return is_leaving_; }
  void Leave(int /*signal*/) override { is_leaving_ = true; }
  void BeginStop(bool /*was_leaving*/) override {
    if (!calls.empty() && calls.back() == "try") waiting_ = nullptr;
  }
  void Close() override {
    EXPECT_FALSE(is_api_closed_);
    calls.emplace_back("close");
  }
  void ExitAtOnce(ExitCode exit_code) override { exited = exit_code; }

  Lifecycle lifecycle{this};
  absl::StatusOr<std::string> program = "1.0";
  absl::Status disk, reopening;
  bool changes_cluster = false;
  bool disk_hangs = false;
  Calls calls;
  std::optional<absl::StatusOr<std::string>> answer;
  std::optional<ExitCode> exited;

 private:
  void Begin(const char* call, Lifecycle::Then then) {
    calls.emplace_back(call);
    waiting_ = std::move(then);
  }

  Lifecycle::Then waiting_;
  bool is_leaving_ = false, has_left_ = false, is_api_closed_ = false, api_knows_leave_ = false;
};

TEST(LifecycleTest, ARestartRunsItsStepsInOrderAndResumesIfExecFails) {
  SteppedAgent agent;
  agent.Restart();
  EXPECT_EQ(agent.lifecycle.state(), Lifecycle::State::kRestarting);
  agent.EndAllSteps();
  EXPECT_EQ(agent.answer, absl::StatusOr<std::string>("1.0"));
  EXPECT_EQ(agent.calls, (Calls{"try", "identity", "hand over", "save", "replace", "reopen"}));
  EXPECT_EQ(agent.lifecycle.state(), Lifecycle::State::kRunning);
}

TEST(LifecycleTest, KeepsRunningIfTheNewBinaryOrTheDiskFailsBeforeARestart) {
  for (const bool is_disk : {false, true}) {
    SteppedAgent agent;
    if (is_disk) agent.disk = absl::InternalError("full");
    if (!is_disk) agent.program = absl::FailedPreconditionError("bad flag");
    agent.Restart();
    agent.EndAllSteps();
    ASSERT_TRUE(agent.answer.has_value());
    EXPECT_TRUE(absl::IsFailedPrecondition(agent.answer->status()));
    EXPECT_EQ(agent.Count("hand over"), 0u);
    EXPECT_EQ(agent.lifecycle.state(), Lifecycle::State::kRunning);
  }
}

TEST(LifecycleTest, AHungDiskCancelsTheExecUnlessTheAgentHasLeftItsCluster) {
  for (const bool has_left : {false, true}) {
    SteppedAgent agent;
    agent.disk_hangs = true;
    agent.changes_cluster = has_left;
    agent.Restart();
    agent.EndAllSteps();
    EXPECT_EQ(agent.Count("replace"), has_left ? 1u : 0u);
    EXPECT_EQ(agent.Count("reopen"), 1u);
    EXPECT_EQ(agent.lifecycle.state() == Lifecycle::State::kRunning, !has_left);
  }
}

TEST(LifecycleTest, ExitsWithAnErrorIfItCannotResumeAfterAFailedExec) {
  for (const bool has_left : {false, true}) {
    SteppedAgent agent;
    agent.changes_cluster = has_left;
    if (!has_left) agent.reopening = absl::InternalError("no socket");
    agent.Restart();
    agent.EndAllSteps();
    EXPECT_EQ(agent.Count("leave old"), has_left ? 1u : 0u);
    EXPECT_EQ(agent.Count("replace"), 1u);
    EXPECT_EQ(agent.Count("close"), 1u);
    EXPECT_EQ(agent.lifecycle.exit_code(), ExitCode::kError);
  }
}

TEST(LifecycleTest, RefusesARestartWhileItLeaves) {
  SteppedAgent agent;
  agent.LeaveByApi();
  agent.Restart();
  ASSERT_TRUE(agent.answer.has_value());
  EXPECT_TRUE(HasCause(agent.answer->status(), errors::kAgentLeaving));
  EXPECT_TRUE(agent.calls.empty());
}

// The steps that have ended, whether the cluster changes, and whether a leave ends before the step.
class AtEachStepTest : public ::testing::TestWithParam<std::tuple<int, bool, bool>> {
 protected:
  void SetUp() override {
    agent_.changes_cluster = std::get<1>(GetParam());
    agent_.Restart();
    for (int step = 0; step < std::get<0>(GetParam()); ++step) ASSERT_TRUE(agent_.EndStep());
  }
  void EndAll() {
    if (std::get<2>(GetParam())) agent_.EndLeave();
    agent_.EndAllSteps();
    agent_.EndLeave();
  }
  void ExpectStop(ExitCode exit_code) {
    EXPECT_EQ(agent_.Count("replace"), 0u);
    EXPECT_EQ(agent_.Count("close"), 1u);
    EXPECT_EQ(agent_.lifecycle.state(), Lifecycle::State::kStopping);
    EXPECT_EQ(agent_.lifecycle.exit_code(), exit_code);
    EXPECT_FALSE(agent_.exited.has_value());
  }

  SteppedAgent agent_;
};
class BeforeItLeavesTest : public AtEachStepTest {};

TEST_P(AtEachStepTest, ASignalLeavesAndStops) {
  agent_.lifecycle.OnSignal(SIGTERM);
  EXPECT_EQ(agent_.lifecycle.state(), Lifecycle::State::kLeaving);
  EndAll();
  ExpectStop(ExitCode::kOk);
}

TEST_P(AtEachStepTest, ASecondSignalExitsAtOnce) {
  agent_.lifecycle.OnSignal(SIGTERM);
  agent_.lifecycle.OnSignal(SIGINT);
  EXPECT_EQ(agent_.exited, ExitCode::kInterrupted);
}

TEST_P(AtEachStepTest, AStopKeepsItsExitCode) {
  agent_.lifecycle.Stop(ExitCode::kNotPermitted);
  EndAll();
  ExpectStop(ExitCode::kNotPermitted);
}

TEST_P(AtEachStepTest, ASecondRestartIsRefused) {
  absl::Status second;
  agent_.lifecycle.Restart([&second](const auto& version) { second = version.status(); });
  EXPECT_TRUE(HasCause(second, errors::kRestartUnderWay));
  agent_.EndAllSteps();
  EXPECT_EQ(agent_.Count("replace"), 1u);
}

TEST_P(BeforeItLeavesTest, ALeaveThroughTheApiStopsTheAgent) {
  agent_.LeaveByApi();
  EndAll();
  ExpectStop(ExitCode::kOk);
}

using ::testing::Bool, ::testing::Combine, ::testing::Range, ::testing::Values;
INSTANTIATE_TEST_SUITE_P(SameCluster, AtEachStepTest, Combine(Range(0, 4), Values(false), Bool()));
INSTANTIATE_TEST_SUITE_P(NewCluster, AtEachStepTest, Combine(Range(0, 5), Values(true), Bool()));
// From the fourth step on, a restart into another cluster has begun its own leave.
INSTANTIATE_TEST_SUITE_P(SameCluster, BeforeItLeavesTest,
                         Combine(Range(0, 4), Values(false), Bool()));
INSTANTIATE_TEST_SUITE_P(NewCluster, BeforeItLeavesTest,
                         Combine(Range(0, 3), Values(true), Bool()));

}  // namespace
}  // namespace muster::agent
