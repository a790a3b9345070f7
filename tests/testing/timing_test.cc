#include "tests/testing/timing.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <functional>
#include <string>
#include <thread>
#include <vector>

namespace muster {
namespace {

constexpr StallLimit kOneSecond = CpuStall(Duration::Seconds(1));

struct Outcome {
  size_t attempts = 0;
  std::vector<std::string> failures;
  std::string output;
};

// Runs a timing test with simulated stalls. Its first `failing` attempts fail in another thread.
Outcome RunWithStalls(const std::vector<int>& stalls_ms, size_t failing) {
  Outcome outcome;
  const auto attempt = [&] {
    const bool fails = ++outcome.attempts <= failing;
    std::thread([fails] { ASSERT_FALSE(fails); }).join();
    EXPECT_EQ(testing::Test::HasFatalFailure(), fails);
  };
  testing::internal::CaptureStdout();
  RunTimingTest(kOneSecond, attempt, [&](bool, const std::function<void()>& work) {
    work();
    return Duration::Millis(stalls_ms.at(outcome.attempts - 1));
  });
  outcome.output = testing::internal::GetCapturedStdout();
  outcome.failures = TakeTestFailures();
  return outcome;
}

TEST(Timing, PassesDespiteAStall) {
  const Outcome outcome = RunWithStalls({5000}, 0);
  EXPECT_EQ(outcome.attempts, 1u);
  EXPECT_TRUE(outcome.failures.empty());
  EXPECT_EQ(outcome.output, "");
}

TEST(Timing, FailureWithoutAStallIsFinal) {
  const Outcome outcome = RunWithStalls({2300, 1000}, 3);
  EXPECT_EQ(outcome.attempts, 2u);
  EXPECT_EQ(outcome.failures.size(), 1u);
}

TEST(Timing, RetriesAfterAStall) {
  const Outcome outcome = RunWithStalls({2300, 1500, 0}, 2);
  EXPECT_EQ(outcome.attempts, 3u);
  EXPECT_TRUE(outcome.failures.empty());
  for (const std::string rest : {"2.3 s (attempt 2 of 3)\n", "1.5 s (attempt 3 of 3)\n"}) {
    const std::string line = "RETRY Timing.RetriesAfterAStall: the machine stalled for " + rest;
    EXPECT_NE(outcome.output.find(line), std::string::npos) << outcome.output;
  }
}

TEST(Timing, ThirdStallFailsAndNamesTheMachine) {
  const Outcome outcome = RunWithStalls({1500, 2300, 1200}, 3);
  EXPECT_EQ(outcome.attempts, 3u);
  ASSERT_EQ(outcome.failures.size(), 2u);
  EXPECT_TRUE(outcome.failures[1].ends_with(
      "the machine stalled during all 3 attempts (longest stall: 2.3 s), so this failure is "
      "caused by the machine"));
}

// Returns the number of attempts on a machine that always stalls.
int CountAttempts(const std::function<void()>& attempt) {
  int attempts = 0;
  RunTimingTest(kOneSecond, attempt, [&](bool, const std::function<void()>& work) {
    ++attempts;
    work();
    return Duration::Seconds(5);
  });
  return attempts;
}

TEST(Timing, ASafetyViolationIsFinalDespiteAStall) {
  const int attempts = CountAttempts([] {
    ADD_FAILURE() << "intended: too late";
    ADD_FAILURE() << kNeverRetried << "intended: an event is lost";
  });
  EXPECT_EQ(TakeTestFailures().size(), 2u);
  EXPECT_EQ(attempts, 1);
}

TEST(Timing, ACrashFailsAnAttemptThatHasNotNoticedIt) {
  SetCheckAfterAttempt([] { ADD_FAILURE() << kNeverRetried << "intended: a crash"; });
  const int attempts = CountAttempts([] {});
  SetCheckAfterAttempt(nullptr);
  EXPECT_EQ(TakeTestFailures().size(), 1u);
  EXPECT_EQ(attempts, 1);
}

// The child stops this process for 300 ms, which the probes cannot tell from a stalled machine.
void StopThisProcess() {
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child == 0) {
    kill(parent, SIGSTOP);
    poll(nullptr, 0, 300);
    kill(parent, SIGCONT);
    _exit(0);
  }
  ASSERT_EQ(waitpid(child, nullptr, 0), child);
}

// The limit is negative, so that each failure counts as a stall.
constexpr StallLimit kAlwaysStalled = CpuOrDiskStall(Duration::Micros(-1));

TIMING_TEST(Timing, MeasuresAStoppedProcess, CpuStall(Duration::Zero())) {
  EXPECT_GE(MeasureStall(false, StopThisProcess), Duration::Millis(100));
}

class TimingFixture : public testing::TestWithParam<int> {
 public:
  // The intended retries must not appear in the summary of a test run.
  static void SetUpTestSuite() { testing::internal::CaptureStdout(); }
  static void TearDownTestSuite() {
    const std::string output = testing::internal::GetCapturedStdout();
    EXPECT_TRUE(testing::UnitTest::GetInstance()->current_test_suite()->Passed()) << output;
  }

 protected:
  TimingFixture() { EXPECT_EQ(++instances_, 1); }
  ~TimingFixture() override { --instances_; }
  void SetUp() override { ++steps_; }
  void TearDown() override { EXPECT_EQ(steps_, 2); }

  // Fails every other attempt.
  void Step() {
    EXPECT_EQ(++steps_, 2);
    ASSERT_EQ(++attempts_ % 2, 0) << "this failure is intended";
  }

 private:
  static inline int instances_ = 0;
  static inline int attempts_ = 0;
  int steps_ = 0;
};

TIMING_TEST_F(TimingFixture, IsRecreatedForEachAttempt, kAlwaysStalled) { Step(); }

TIMING_TEST_P(TimingFixture, KeepsItsTestParameterInEachAttempt, kAlwaysStalled) {
  EXPECT_EQ(GetParam(), 7);
  Step();
}

INSTANTIATE_TEST_SUITE_P(Seven, TimingFixture, testing::Values(7));

}  // namespace
}  // namespace muster
