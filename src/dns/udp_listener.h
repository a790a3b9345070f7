#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/dns/socket.h"
#include "src/dns/zone.h"

namespace muster::dns {

// Serves DNS over UDP, and limits its work per loop iteration so that a flood cannot starve the
// agent. The socket is bound to one address, so each response comes from the address that was
// queried. `zone` must outlive this object.
class UdpListener {
 public:
  static constexpr size_t kDatagramsPerTurn = 64;
  // Limits the CPU time per event loop iteration. Once the queries of one iteration have examined
  // this many service instances, further datagrams wait for the next iteration.
  static constexpr uint64_t kWorkPerTurn = 8192;

  UdpListener(uv_loop_t* loop, Zone* zone);
  ~UdpListener();

  // Starts listening. See Socket::Listen() for the arguments.
  absl::Status Open(Address* address, int taken_over);
  void SetPaused(bool is_paused);
  void Close() { socket_.Close(); }

  int fd() const { return socket_.fd(); }

 private:
  struct Batch;

  void OnReadable();
  // Reads a batch of queries and responds to them. Returns the number of datagrams read.
  size_t AnswerBatch();
  void Send(size_t count);

  uv_loop_t* const loop_;
  Zone* const zone_;
  const std::unique_ptr<Batch> batch_;
  Socket socket_;
  bool is_paused_ = false;
};

}  // namespace muster::dns
