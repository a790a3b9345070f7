#include "tests/store/contract/store_loop.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

namespace muster::store::contract {
namespace {

constexpr uint64_t kTickMs = 10;

// How long this thread has waited for a CPU so far.
Duration RunQueueDelay() {
  int64_t running_ns = 0;
  int64_t queued_ns = 0;
  std::ifstream("/proc/thread-self/schedstat") >> running_ns >> queued_ns;
  return Duration::Micros(queued_ns / 1000);
}

}  // namespace

Loop::Loop() {
  uv_loop_init(&loop_);
  uv_timer_init(&loop_, &tick_);
  uv_unref(reinterpret_cast<uv_handle_t*>(&tick_));
}

Loop::~Loop() {
  uv_close(reinterpret_cast<uv_handle_t*>(&tick_), nullptr);
  uv_run(&loop_, UV_RUN_NOWAIT);
  const int error = uv_loop_close(&loop_);
  EXPECT_EQ(error, 0) << "something was left on the loop: " << uv_strerror(error);
}

TimePoint Loop::Now() {
  uv_update_time(&loop_);
  return TimePoint::FromMicros(static_cast<int64_t>(uv_now(&loop_)) * 1000);
}

bool Loop::RunUntil(const std::function<bool()>& condition, Duration budget) {
  const TimePoint deadline = Now() + budget;
  auto* tick = reinterpret_cast<uv_handle_t*>(&tick_);
  uv_timer_start(
      &tick_, [](uv_timer_t*) {}, kTickMs, kTickMs);
  uv_ref(tick);
  bool holds = condition();
  while (!holds && Now() < deadline) {
    uv_run(&loop_, UV_RUN_ONCE);
    holds = condition();
  }
  uv_timer_stop(&tick_);
  uv_unref(tick);
  return holds;
}

void Loop::RunFor(Duration span) {
  RunUntil([] { return false; }, span);
  RunPending();  // in case the process was descheduled for the whole span
}

Duration Loop::LongestTurnUntil(const std::function<bool()>& condition) {
  const auto read_clock = [this] {
    const Duration queued = RunQueueDelay();
    return Now() - queued;
  };
  TimePoint last = read_clock();
  Duration longest;
  EXPECT_TRUE(RunUntil([&] {
    const TimePoint now = read_clock();
    longest = std::max(longest, now - last);
    last = now;
    return condition();
  }));
  return longest;
}

void Loop::RunPending() { uv_run(&loop_, UV_RUN_NOWAIT); }

}  // namespace muster::store::contract
