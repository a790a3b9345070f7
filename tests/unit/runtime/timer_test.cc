#include "src/runtime/loop/timer.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/unit/runtime/loop.h"

// Each Loop checks at its end that no handle is left open.

namespace muster::runtime {
namespace {

constexpr uint64_t kHourMs = 3'600'000;

TEST(TimerTest, RunsTheLastActionOnceAndNeedsNoClosing) {
  Loop loop;
  Timer timer(loop.get());
  std::string calls;
  timer.Start(kHourMs, [&] { calls += "replaced"; });
  EXPECT_EQ(timer.due_in_ms(), kHourMs);
  timer.Start(0, [&] {
    calls += "a";
    timer.Start(1, [&] { calls += "b"; });
  });
  EXPECT_EQ(calls, "");
  uv_run(loop.get(), UV_RUN_DEFAULT);
  EXPECT_EQ(calls, "ab");
  EXPECT_FALSE(timer.is_active());
}

TEST(TimerTest, RepeatsUntilItsActionDestroysIt) {
  Loop loop;
  auto timer = std::make_unique<Timer>(loop.get());
  int calls = 0;
  timer->Repeat(1, [&] {
    if (++calls == 3) timer.reset();
  });
  uv_run(loop.get(), UV_RUN_DEFAULT);
  EXPECT_EQ(calls, 3);
}

TEST(TimerTest, StartsAfterStopButNotAfterClose) {
  Loop loop;
  Timer timer(loop.get());
  std::string calls;
  timer.Start(0, [&] { calls += "stopped"; });
  timer.Stop();
  timer.Start(0, [&] { calls += "dropped"; });
  EXPECT_TRUE(timer.is_active());
  timer.Close([&] { calls += "closed"; });
  timer.Start(0, [&] { calls += "too late"; });
  EXPECT_EQ(calls, "");
  uv_run(loop.get(), UV_RUN_DEFAULT);
  EXPECT_EQ(calls, "closed");
}

TEST(TimerTest, ABackgroundTimerDoesNotKeepTheLoopAlive) {
  Loop loop;
  Timer timer(loop.get(), Timer::kBackground);
  timer.Start(kHourMs, [] {});
  EXPECT_TRUE(timer.is_active());
  EXPECT_EQ(uv_loop_alive(loop.get()), 0);
}

}  // namespace
}  // namespace muster::runtime
