#pragma once

#include <uv.h>

#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Listens on the gossip TCP port. It accepts one connection per event loop iteration, so that a
// flood of connections delays neither failure detection nor existing connections. Use it only on
// the loop's thread.
//
// It avoids uv_listen() because of a flaw in libuv 1.44. When descriptors run out, libuv closes a
// reserved descriptor in order to accept and drop connections. If another thread takes the freed
// descriptor, libuv spins on accept() forever.
class TcpListener {
 public:
  // Receives each accepted connection. `fd` is non-blocking, and the callback must close it.
  using OnConnection = std::function<void(int fd, const Address& peer)>;

  ~TcpListener() { Close(); }

  // Starts listening. `taken_over` is -1, or an inherited socket that already listens at `address`.
  absl::Status Open(uv_loop_t* loop, const Address& address, int taken_over,
                    OnConnection on_connection);
  // Stops or resumes accepting. While the listener is paused, connections wait in the listen
  // backlog.
  void SetPaused(bool is_paused);
  void Close();

  int fd() const { return fd_; }

 private:
  void Watch();
  void AcceptOne();

  int fd_ = -1;
  bool is_paused_ = false;
  Handle<uv_poll_t> poll_;
  std::optional<Timer> later_;  // schedules the next accept, or a retry if descriptors ran out
  OnConnection on_connection_;
};

}  // namespace muster::runtime
