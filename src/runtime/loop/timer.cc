#include "src/runtime/loop/timer.h"

#include <utility>

namespace muster::runtime {

void Timer::Open() {
  if (handle_.is_open()) return;
  handle_.Open(this, uv_timer_init, loop_);
  if (kind_ == kBackground) uv_unref(handle_.base());
}

void Timer::Set(uint64_t delay_ms, uint64_t period_ms, Action* action) {
  if (is_closed_) return;
  Open();
  action_ = std::move(*action);
  const auto on_due = [](uv_timer_t* timer) {
    auto* const self = static_cast<Timer*>(timer->data);
    const Action due = self->action_;  // a copy, because the action may replace itself
    due();
    if (timer->data != nullptr && !self->is_active()) self->Stop();
  };
  uv_timer_start(handle_.get(), on_due, delay_ms, period_ms);
}

void Timer::Stop() {
  handle_.Close();
  action_ = nullptr;
}

void Timer::Close(Action closed) {
  is_closed_ = true;
  if (closed) Open();
  handle_.Close(std::move(closed));
  action_ = nullptr;
}

uint64_t Timer::due_in_ms() const {
  if (!handle_.is_open() || uv_is_active(handle_.base()) == 0) return kNever;
  return uv_timer_get_due_in(handle_.get());
}

}  // namespace muster::runtime
