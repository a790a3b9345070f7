#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>

#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// Runs an action after a delay, on the loop. It holds a libuv handle only while active, so an idle
// timer need not be closed. An action may start, stop, close or destroy its timer. After an active
// timer is destroyed, the loop must run one more iteration to free the handle.
class Timer {
 public:
  using Action = std::function<void()>;
  enum Kind : uint8_t {
    kKeepsLoop,   // the active timer keeps the loop alive
    kBackground,  // the loop can exit while the timer is active
  };

  explicit Timer(uv_loop_t* loop, Kind kind = kKeepsLoop) : loop_(loop), kind_(kind) {}

  // Start() and Repeat() replace any pending action.
  void Start(uint64_t delay_ms, Action action) { Set(delay_ms, 0, &action); }
  void Repeat(uint64_t period_ms, Action action) { Set(period_ms, period_ms, &action); }
  void Stop();
  // Stops the timer permanently, so later starts do nothing. `closed` runs later, on the loop.
  void Close(Action closed = nullptr);

  bool is_active() const { return due_in_ms() != kNever; }
  static constexpr uint64_t kNever = UINT64_MAX;
  uint64_t due_in_ms() const;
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
