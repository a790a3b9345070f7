#include "src/runtime/loop/timer.h"

#include <memory>
#include <utility>

namespace muster::runtime {

struct Timer::Handle {
  uv_timer_t timer = {};
  Timer* owner = nullptr;  // null: it is being closed
  Action action;           // then: what runs after that

  uv_handle_t* base() { return reinterpret_cast<uv_handle_t*>(&timer); }
};

void Timer::Open() {
  if (handle_ != nullptr) return;
  handle_ = new Handle;
  handle_->owner = this;
  uv_timer_init(loop_, &handle_->timer);
  handle_->timer.data = handle_;
  if (kind_ == kBackground) uv_unref(handle_->base());
}

void Timer::Set(uint64_t delay_ms, uint64_t period_ms, Action* action) {
  if (is_closed_) return;
  Open();
  handle_->action = std::move(*action);
  const auto on_due = [](uv_timer_t* timer) {
    auto* const handle = static_cast<Handle*>(timer->data);
    const Action due = handle->action;  // it may replace itself
    due();
    if (handle->owner != nullptr && !handle->owner->is_active()) handle->owner->Stop();
  };
  uv_timer_start(&handle_->timer, on_due, delay_ms, period_ms);
}

void Timer::Stop() {
  if (handle_ != nullptr) Release(nullptr);
}

void Timer::Close(Action closed) {
  is_closed_ = true;
  if (!closed) return Stop();
  Open();
  Release(std::move(closed));
}

void Timer::Release(Action released) {
  Handle* const handle = std::exchange(handle_, nullptr);
  handle->owner = nullptr;
  handle->action = std::move(released);
  uv_close(handle->base(), [](uv_handle_t* base) {
    const std::unique_ptr<Handle> closed(static_cast<Handle*>(base->data));
    if (closed->action) closed->action();
  });
}

uint64_t Timer::due_in_ms() const {
  if (handle_ == nullptr || uv_is_active(handle_->base()) == 0) return kNever;
  return uv_timer_get_due_in(&handle_->timer);
}

}  // namespace muster::runtime
