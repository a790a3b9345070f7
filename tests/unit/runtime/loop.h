#pragma once

#include <gtest/gtest.h>
#include <uv.h>

#include <cstdint>
#include <functional>
#include <optional>

#include "src/runtime/loop/timer.h"
#include "tests/testing/deadline.h"

namespace muster::runtime {

// A loop that runs until a condition is true. The destructor checks that all handles were closed.
class Loop {
 public:
  // Only a test that fails waits so long.
  static constexpr uint64_t kLimitMs = kTestDeadline.millis();

  Loop() { uv_loop_init(&loop_); }
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;
  ~Loop() {
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }

  uv_loop_t* get() { return &loop_; }

  // Checks `condition` after each turn. Returns false if it does not become true in time.
  // Timers run in the order of their deadlines. So the result never depends on a timer that is due
  // after the limit, even if the process was paused until both were due.
  bool RunUntil(const std::function<bool()>& condition, uint64_t limit_ms = kLimitMs) {
    std::optional<bool> at_limit;
    Timer limit(&loop_);
    limit.Start(limit_ms, [&] { at_limit = condition(); });
    // A new file does not wake the loop. Nor does a timer that runs before the wait of its turn.
    Timer tick(&loop_);
    tick.Repeat(kTickMs, [] {});
    while (!at_limit && !condition()) uv_run(&loop_, UV_RUN_ONCE);
    limit.Stop();
    tick.Stop();
    uv_run(&loop_, UV_RUN_NOWAIT);
    return at_limit.value_or(true);
  }

  // Closes a part of the runtime, and waits until it is closed.
  template <typename Part>
  void Close(Part& part) {
    bool closed = false;
    part.Close([&closed] { closed = true; });
    EXPECT_TRUE(RunUntil([&closed] { return closed; }));
  }

 private:
  static constexpr uint64_t kTickMs = 10;

  uv_loop_t loop_;
};

}  // namespace muster::runtime
