#pragma once

// Timing tests assert an upper bound on real time, or race with a short timeout. A busy machine can
// fail such a test although the code is correct, so a failed attempt is repeated if, and only if,
// the machine stalled during it. All other tests wait for their condition with kTestDeadline.
//
//   TIMING_TEST(Pause, IsNotAFailure, CpuStall(Duration::Millis(500))) { ... }
//   TIMING_TEST_F(Fixture, Name, CpuOrDiskStall(Duration::Seconds(1))) { ... }
//   TIMING_TEST_P(Fixture, Name, CpuStall(Duration::Seconds(1))) { ... }
//
// A stall excuses only lateness. An attempt is never repeated after a crash, or after the failure
// of an assertion about lost or duplicated data, which must have this message:
//
//   EXPECT_EQ(received, sent) << kNeverRetried;
//
// Each attempt gets a new fixture. Assertions work as usual, in all threads, and so does
// HasFatalFailure(). The probes run in threads of the test process and open files in /proc.

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "tests/testing/deadline.h"  // IWYU pragma: export

namespace muster {

// The longest stall that a test has slack for. A longer one explains a failure.
struct StallLimit {
  Duration longest;
  bool includes_disk = false;
};

constexpr StallLimit CpuStall(Duration longest) { return {longest, false}; }
// For tests whose timed part waits for a write to the disk.
constexpr StallLimit CpuOrDiskStall(Duration longest) { return {longest, true}; }

inline constexpr char kNeverRetried[] = "[safety violation, never retried] ";

// Sets a function that runs after each attempt, and can add failures, such as for crashes.
void SetCheckAfterAttempt(void (*check)());

// Runs `work` and returns the longest stall during it, which is the maximum of:
// - the time by which a sleeping thread woke up late;
// - the time that any thread of this process or its descendants spent in the run queue, added up
//   for as long as the thread spent most of its time there;
// - with `includes_disk`, the duration of a small write and fsync in /tmp.
Duration MeasureStall(bool includes_disk, const std::function<void()>& work);

// Runs `attempt` until it passes or fails without a stall above `limit`, at most three times.
// `attempt` must create all of its state, and join its threads before it returns. Call this before
// any assertion of the test has failed. Only the tests of this file replace `measure`.
void RunTimingTest(StallLimit limit, const std::function<void()>& attempt,
                   const std::function<decltype(MeasureStall)>& measure = MeasureStall);

// Removes the failures from the result of the current test, and returns their messages.
std::vector<std::string> TakeTestFailures();

// GoogleTest creates this class instead of the fixture, so that only the attempts create fixtures.
template <typename Attempt, typename Base>
class TimingTestShell : public Base {
 public:
  static void SetUpTestSuite() { Attempt::SetUpTestSuite(); }
  static void TearDownTestSuite() { Attempt::TearDownTestSuite(); }

 protected:
  static void RunAttempts(StallLimit limit) {
    RunTimingTest(limit, [] { Attempt().RunOnce(); });
  }
};

}  // namespace muster

// NOLINTBEGIN(bugprone-macro-parentheses): a base class cannot be in parentheses.
#define MUSTER_TIMING_ATTEMPT(suite, name, fixture)       \
  class suite##_##name##_Attempt : public fixture {       \
   public:                                                \
    using fixture::SetUpTestSuite;                        \
    using fixture::TearDownTestSuite;                     \
    void RunOnce() {                                      \
      SetUp();                                            \
      if (!HasFatalFailure() && !IsSkipped()) TestBody(); \
      TearDown();                                         \
    }                                                     \
                                                          \
   private:                                               \
    void TestBody() override;                             \
  }
// NOLINTEND(bugprone-macro-parentheses)

#define MUSTER_TIMING_TEST(suite, name, fixture, type_id, limit)                    \
  MUSTER_TIMING_ATTEMPT(suite, name, fixture);                                      \
  using suite##_##name##_Shell =                                                    \
      ::muster::TimingTestShell<suite##_##name##_Attempt, ::testing::Test>;         \
  GTEST_TEST_(suite, name, suite##_##name##_Shell, type_id) { RunAttempts(limit); } \
  void suite##_##name##_Attempt::TestBody()

#define TIMING_TEST(suite, name, limit) \
  MUSTER_TIMING_TEST(suite, name, ::testing::Test, ::testing::internal::GetTestTypeId(), limit)

#define TIMING_TEST_F(suite, name, limit) \
  MUSTER_TIMING_TEST(suite, name, suite, ::testing::internal::GetTypeId<suite>(), limit)

// GetParam() works in the attempt because all fixtures of one parameter type share the parameter.
#define TIMING_TEST_P(suite, name, limit)                                                        \
  MUSTER_TIMING_ATTEMPT(suite, name, suite);                                                     \
  class suite##_##name##_Test                                                                    \
      : public ::muster::TimingTestShell<suite##_##name##_Attempt,                               \
                                         ::testing::TestWithParam<suite::ParamType>> {           \
    void TestBody() override { RunAttempts(limit); }                                             \
  };                                                                                             \
  [[maybe_unused]] const bool suite##_##name##_registered = [] {                                 \
    const ::testing::internal::CodeLocation here(__FILE__, __LINE__);                            \
    ::testing::UnitTest::GetInstance()                                                           \
        ->parameterized_test_registry()                                                          \
        .GetTestSuitePatternHolder<suite>(#suite, here)                                          \
        ->AddTestPattern(#suite, #name,                                                          \
                         new ::testing::internal::TestMetaFactory<suite##_##name##_Test>, here); \
    return true;                                                                                 \
  }();                                                                                           \
  void suite##_##name##_Attempt::TestBody()
