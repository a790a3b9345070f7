#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>

#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// Runs an action later, on the loop. It has a handle of libuv only while it is active, so an idle
// timer needs no closing. An action may start, stop, close or destroy its timer. After the end of
// an active timer, the loop must turn once more.
class Timer {
 public:
  using Action = std::function<void()>;
  enum Kind : uint8_t {
    kKeepsLoop,   // the loop runs on while it is active
    kBackground,  // it alone does not keep the loop running
  };

  explicit Timer(uv_loop_t* loop, Kind kind = kKeepsLoop) : loop_(loop), kind_(kind) {}

  // Both replace the action that waits.
  void Start(uint64_t delay_ms, Action action) { Set(delay_ms, 0, &action); }
  void Repeat(uint64_t period_ms, Action action) { Set(period_ms, period_ms, &action); }
  void Stop();
  // Stops for good: later starts do nothing. `closed` runs later, on the loop.
  void Close(Action closed = nullptr);

  bool is_active() const { return due_in_ms() != kNever; }
  static constexpr uint64_t kNever = UINT64_MAX;
  uint64_t due_in_ms() const;
  // The loop's clock.
  uint64_t now_ms() const { return uv_now(loop_); }

 private:
  void Open();
  void Set(uint64_t delay_ms, uint64_t period_ms, Action* action);

  uv_loop_t* const loop_;
  const Kind kind_;
  Action action_;
  Handle<uv_timer_t> handle_;
  bool is_closed_ = false;
};

}  // namespace muster::runtime
