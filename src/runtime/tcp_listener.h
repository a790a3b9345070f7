#pragma once

#include <uv.h>

#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Accepts one connection in each turn of the loop. So a flood delays neither probes nor first
// messages.
//
// It does not use uv_listen. Without a free descriptor, libuv 1.44 gives up a spare one. If another
// thread takes that, it calls accept() for ever.
class TcpListener {
 public:
  // `fd` is non-blocking, and belongs to the callee.
  using OnConnection = std::function<void(int fd, const Address& peer)>;

  ~TcpListener() { Close(); }

  // `taken_over`, if not -1, already listens at `address`.
  absl::Status Open(uv_loop_t* loop, const Address& address, int taken_over,
                    OnConnection on_connection);
  // While it is paused, connections wait in the backlog.
  void SetPaused(bool is_paused);
  void Close();

  int fd() const { return fd_; }

 private:
  void Watch();
  void AcceptOne();

  int fd_ = -1;
  bool is_paused_ = false;
  Handle<uv_poll_t> poll_;
  std::optional<Timer> later_;  // for the next accept, or the end of a rest without descriptors
  OnConnection on_connection_;
};

}  // namespace muster::runtime
