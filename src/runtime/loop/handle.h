#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <utility>

namespace muster::runtime {

// An RAII wrapper for a libuv handle. libuv uses a handle's memory until the end of the loop
// iteration in which the handle is closed. That memory is therefore on the heap and is freed by the
// close callback, so the wrapper can be destroyed at any time on the loop's thread.
template <typename Raw>
class Handle {
 public:
  Handle() = default;
  Handle(const Handle&) = delete;
  Handle& operator=(const Handle&) = delete;
  // If the handle is still open, the loop must run one more iteration to free it.
  ~Handle() { Close(); }

  // Initializes the handle with `init`, such as uv_timer_init, and returns 0 or a libuv error code.
  // The handle must not be open. Callbacks find `owner` in the libuv handle's `data` field, which
  // is null after Close().
  template <typename Init, typename... Arguments>
  int Open(void* owner, Init init, uv_loop_t* loop, Arguments... arguments) {
    auto block = std::make_unique<Block>();
    if (const int error = init(loop, block.get(), arguments...); error != 0) return error;
    block->data = owner;
    block_ = block.release();
    return 0;
  }
  // Closes the handle, and runs `closed` later, on the loop. Does nothing if it is not open.
  void Close(std::function<void()> closed = nullptr) {  // NOLINT(performance-*): it is moved
    if (block_ == nullptr) return;
    block_->data = nullptr;
    block_->closed = std::move(closed);
    uv_close(base(), [](uv_handle_t* handle) {
      const std::unique_ptr<Block> block(static_cast<Block*>(reinterpret_cast<Raw*>(handle)));
      if (block->closed) block->closed();
    });
    block_ = nullptr;
  }

  bool is_open() const { return block_ != nullptr; }
  Raw* get() const { return block_; }
  uv_handle_t* base() const { return reinterpret_cast<uv_handle_t*>(get()); }

 private:
  struct Block : Raw {
    std::function<void()> closed;
  };
  Block* block_ = nullptr;
};

}  // namespace muster::runtime
