#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// An HTTP response whose status code has been read.
struct OpenResponse {
  std::string start = {};  // the bytes that have been read, from the status line on
  // The next two are only for TLS. `decrypt` turns further input into plaintext without blocking.
  std::function<std::string(std::string_view received)> decrypt = nullptr;
  std::string close_notify = {};  // is sent before the connection is closed
};

// Reads and discards the rest of an HTTP response after a health check has its status code. Closing
// a socket with unread data would send a TCP reset, which servers log as an error. It handles one
// connection at a time, until the server closes it or kBytesMax or kTimeMaxMs is reached. The
// caller must still close its own descriptor.
class ResponseDrain {
 public:
  static constexpr size_t kBytesMax = size_t{4} << 20;
  static constexpr uint64_t kTimeMaxMs = 1000;
  static constexpr size_t kKeptBytesMax = size_t{16} * 1024;  // including the headers

  using BodyHandler = std::function<void(const std::string& body)>;

  explicit ResponseDrain(uv_loop_t* loop) : loop_(loop) {}
  ~ResponseDrain();

  // Starts discarding input from a duplicate of `socket`.
  void Start(int socket, OpenResponse response);
  // Call this in the loop iteration of Start(). `handler` later gets the start of the body, as far
  // as it has arrived within the limits.
  void KeepBody(BodyHandler handler);
  // Closes the connection after at most `delay_ms`, even if the response is incomplete.
  void CloseWithin(uint64_t delay_ms);
  void Close();

 private:
  void Read();
  void Keep(std::string_view received);
  void DeliverBody();

  uv_loop_t* const loop_;
  int socket_ = -1;
  OpenResponse response_;
  BodyHandler on_body_;
  size_t bytes_ = 0;
  Handle<uv_poll_t> poll_;
  Timer limit_{loop_};
};

}  // namespace muster::runtime
