#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Reads and discards the rest of an HTTP response after a health check has its status code. Closing
// a socket with unread data would send a TCP reset, which servers log as an error. It handles one
// connection at a time, until the server closes it or kBytesMax or kTimeMaxMs is reached. The
// caller must still close its own descriptor.
class ResponseDrain {
 public:
  static constexpr size_t kBytesMax = size_t{4} << 20;
  static constexpr uint64_t kTimeMaxMs = 1000;

  explicit ResponseDrain(uv_loop_t* loop) : loop_(loop) {}
  ~ResponseDrain() { Close(); }

  // Starts discarding input from a duplicate of `socket`. `last_bytes`, such as a TLS close_notify
  // record, is sent before the connection is closed.
  void Start(int socket, std::string last_bytes);
  // Closes the connection after at most `delay_ms`, even if the response is incomplete.
  void CloseWithin(uint64_t delay_ms);
  void Close();

 private:
  void Read();

  uv_loop_t* const loop_;
  int socket_ = -1;
  std::string last_bytes_;
  size_t bytes_ = 0;
  Handle<uv_poll_t> poll_;
  Timer limit_{loop_};
};

}  // namespace muster::runtime
