#include "src/runtime/loop/post_queue.h"

#include <utility>

namespace muster::runtime {

void PostQueue::Post(std::function<void()> call) {
  if (!idle_.is_open()) return;
  calls_.push_back(std::move(call));
  uv_idle_start(idle_.get(), OnIdle);
}

void PostQueue::OnIdle(uv_idle_t* idle) {
  auto* self = static_cast<PostQueue*>(idle->data);
  uv_idle_stop(idle);
  const std::vector<std::function<void()>> calls = std::exchange(self->calls_, {});
  for (const std::function<void()>& call : calls) {
    if (idle->data == nullptr) return;
    call();
  }
}

void PostQueue::Close(std::function<void()> closed) {
  calls_.clear();
  idle_.Close(std::move(closed));
}

}  // namespace muster::runtime
