#include "src/runtime/loop/drain_timer.h"

#include <utility>

namespace muster::runtime {

void DrainTimer::Start(uv_loop_t* loop, HasInput has_input, OnDue on_due) {
  has_input_ = std::move(has_input);
  on_due_ = std::move(on_due);
  timer_.Open(this, uv_timer_init, loop);
  idle_.Open(this, uv_idle_init, loop);
  check_.Open(this, uv_check_init, loop);
}

void DrainTimer::SetDeadline(TimePoint deadline) {
  if (deadline == deadline_ || !timer_.is_open()) return;
  deadline_ = deadline;
  if (!draining_) Arm();
}

void DrainTimer::Arm() {
  if (deadline_.is_never()) {
    uv_timer_stop(timer_.get());
    return;
  }
  // uv_now() is the same clock in whole milliseconds, perhaps a little old. Both times are
  // absolute, so its age does not matter.
  armed_ms_ = (deadline_ - TimePoint()).millis_ceil();
  const int64_t delay_ms = armed_ms_ - static_cast<int64_t>(uv_now(timer_.get()->loop));
  uv_timer_start(timer_.get(), OnTimer, delay_ms < 0 ? 0 : static_cast<uint64_t>(delay_ms), 0);
}

void DrainTimer::OnTimer(uv_timer_t* timer) {
  auto* self = static_cast<DrainTimer*>(timer->data);
  self->draining_ = true;
  self->turns_ = 0;
  uv_idle_start(self->idle_.get(), [](uv_idle_t*) {});
  uv_check_start(self->check_.get(), OnCheck);
}

void DrainTimer::OnCheck(uv_check_t* check) {
  auto* self = static_cast<DrainTimer*>(check->data);
  const bool drained = !self->has_input_();
  if (!drained && self->turns_ < kExtraTurns) {
    ++self->turns_;
    return;
  }
  self->draining_ = false;
  uv_idle_stop(self->idle_.get());
  uv_check_stop(self->check_.get());
  const TimePoint scheduled = TimePoint::FromMicros(self->armed_ms_ * 1000);
  self->deadline_ = TimePoint::Never();
  self->on_due_(scheduled, drained);
}

void DrainTimer::Close() {
  timer_.Close();
  idle_.Close();
  check_.Close();
}

}  // namespace muster::runtime
