#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/dns/socket.h"
#include "src/dns/zone.h"
#include "src/runtime/loop/timer.h"

namespace muster::dns {

// Serves DNS over concurrent TCP connections (RFC 7766), one query per connection in each loop
// iteration. A query is read only after the previous response is sent, so at most one response is
// buffered for a slow client. `zone` must outlive this object.
class TcpListener {
 public:
  struct Limits {
    // The maximum number of open connections. Further clients wait in the kernel's listen backlog.
    size_t connections = 64;
    uint64_t idle_ms = 10'000;  // the idle timeout, counted from the last complete query
    // The shorter idle timeout that applies when the connection limit is reached and a client is
    // waiting.
    uint64_t crowded_idle_ms = 1000;
  };

  TcpListener(uv_loop_t* loop, Zone* zone, const Limits& limits);
  ~TcpListener();

  // Starts listening. See Socket::Listen() for the arguments.
  absl::Status Open(Address* address, int taken_over);
  // Stops or resumes accepting connections. Open connections are still served.
  void SetPaused(bool is_paused);
  void Close();

  int fd() const { return socket_.fd(); }
  size_t connections() const { return connections_.size(); }

 private:
  struct Connection;

  void Watch();
  void PauseAcceptingFor(uint64_t ms);
  void AcceptOne();
  void Watch(Connection* connection);
  void Renew(Connection* connection);
  // Read() and Write() return false if the connection must be closed.
  bool Read(Connection* connection);
  bool Write(Connection* connection);
  void Drop(Connection* connection);

  uv_loop_t* const loop_;
  Zone* const zone_;
  const Limits limits_;
  const std::unique_ptr<uint8_t[]> answer_;  // the response buffer, with its length prefix
  Socket socket_;
  // Resumes accepting connections after a pause caused by the connection limit or a socket error.
  runtime::Timer rest_;
  bool is_paused_ = false;
  std::vector<std::unique_ptr<Connection>> connections_;
};

}  // namespace muster::dns
