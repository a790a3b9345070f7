#pragma once

#include <uv.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "src/base/time.h"
#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// One deadline on the loop that never overtakes input: an answer that waits in the socket must be
// read before its time-out. When the deadline passes, the loop first makes one turn without
// blocking, which reads the input that has arrived. If some is left, up to kExtraTurns more turns
// follow. Then the deadline is due in any case, with `drained` false, so that a flood cannot delay
// it for ever.
//
// Until the deadline passes, it causes no wake-up.
class DrainTimer {
 public:
  static constexpr int kExtraTurns = 8;

  using HasInput = std::function<bool()>;
  // `scheduled`: the time for which the timer was set, which is the deadline rounded up to a
  // millisecond.
  using OnDue = std::function<void(TimePoint scheduled, bool drained)>;

  void Start(uv_loop_t* loop, HasInput has_input, OnDue on_due);
  // Replaces the deadline; Never() stops the timer. The same deadline again has no effect. A
  // deadline set during the extra turns counts after them.
  void SetDeadline(TimePoint deadline);
  void Close();

 private:
  static void OnTimer(uv_timer_t* timer);
  static void OnCheck(uv_check_t* check);
  void Arm();

  Handle<uv_timer_t> timer_;
  Handle<uv_idle_t> idle_;    // active while draining, so that the poll phase returns at once
  Handle<uv_check_t> check_;  // active while draining; runs right after the poll phase
  HasInput has_input_;
  OnDue on_due_;
  TimePoint deadline_ = TimePoint::Never();
  int64_t armed_ms_ = 0;
  bool draining_ = false;
  int turns_ = 0;
};

// How late the last kSamples timers ran. Adding a sample costs one store.
class LagMeter {
 public:
  static constexpr size_t kSamples = 256;

  void Add(Duration lateness) {
    const int64_t us = std::clamp<int64_t>(lateness.micros(), 0, UINT32_MAX);
    samples_us_[count_++ % kSamples] = static_cast<uint32_t>(us);
  }

  // The lateness in milliseconds that `percent` (0 to 100) of the samples do not exceed; 0 if there
  // are no samples.
  double QuantileMs(int percent) const {
    const size_t n = std::min(count_, kSamples);
    if (n == 0) return 0;
    std::array<uint32_t, kSamples> sorted = samples_us_;
    std::sort(sorted.begin(), sorted.begin() + static_cast<std::ptrdiff_t>(n));
    const size_t rank = (n * static_cast<size_t>(percent) + 99) / 100;
    return sorted[rank == 0 ? 0 : rank - 1] / 1000.0;
  }

 private:
  std::array<uint32_t, kSamples> samples_us_{};
  size_t count_ = 0;
};

}  // namespace muster::runtime
