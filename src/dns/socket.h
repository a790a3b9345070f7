#pragma once

#include <uv.h>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/dns/packet.h"
#include "src/runtime/loop/handle.h"

namespace muster::dns {

// Owns a non-blocking socket and the libuv handle that polls it, and closes both on destruction.
class Socket {
 public:
  ~Socket() { Close(); }

  // Listens at `*address`, and updates `*address` with the port that was bound. `taken_over` is a
  // socket inherited across an agent restart, or -1. That socket is reused if it is bound to
  // `*address`, and closed otherwise. Poll callbacks find `owner` in the libuv handle's `data`
  // field.
  absl::Status Listen(uv_loop_t* loop, void* owner, Transport transport, Address* address,
                      int taken_over);
  // Takes ownership of `fd`, even on failure. Returns 0 or a libuv error code.
  int Adopt(uv_loop_t* loop, void* owner, int fd);
  // Sets the events to poll for, such as UV_READABLE, or 0 for none. Does nothing if closed.
  void Watch(int events, uv_poll_cb on_ready);
  void Close();

  int fd() const { return fd_; }

 private:
  int fd_ = -1;
  runtime::Handle<uv_poll_t> poll_;
};

}  // namespace muster::dns
