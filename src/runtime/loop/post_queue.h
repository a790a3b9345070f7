#pragma once

#include <uv.h>

#include <functional>
#include <vector>

#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// Runs calls in the loop's next turn, in order, and not inside the present call.
class PostQueue {
 public:
  void Start(uv_loop_t* loop) { idle_.Open(this, uv_idle_init, loop); }
  void Post(std::function<void()> call);
  // Drops waiting calls, and later ones. `closed` runs later, on the loop.
  void Close(std::function<void()> closed = nullptr);

 private:
  static void OnIdle(uv_idle_t* idle);
  Handle<uv_idle_t> idle_;  // active while calls wait, so that the loop does not block
  std::vector<std::function<void()>> calls_;
};

}  // namespace muster::runtime
