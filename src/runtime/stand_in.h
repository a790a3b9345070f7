#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/base/address.h"
#include "src/core/node.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/udp_socket.h"
#include "src/seal/cluster_key.h"
#include "src/seal/datagram_sealer.h"
#include "src/wire/codec.h"

namespace muster::runtime {

// A ping responder for restarts. It runs on its own thread while the agent loads its saved lists,
// which in a large cluster takes longer than the failure detection timeout. Its acks carry the
// previous epoch, so they do not announce the restart, and peers never mistake the agent's later
// encrypted datagrams for replays.
class StandIn {
 public:
  // The most datagrams that are buffered for Finish(). The socket would hold about as many.
  static constexpr size_t kHeldMax = 1024;
  // Responses stop after this time, so that an agent that hangs at startup is detected as failed.
  static constexpr uint64_t kLimitMs = 20'000;

  struct Datagram {
    Address from;
    std::string bytes;
  };

  // Starts responding to pings on a duplicate of the socket `udp`. Does nothing if the duplicate or
  // the thread cannot be created.
  StandIn(int udp, const core::Identity& identity, const seal::Credentials& credentials,
          uint64_t limit_ms = kLimitMs);
  ~StandIn() { Stop(); }

  // Ends the thread, and releases the socket.
  void Stop();
  // Calls Stop(), and returns the datagrams that were read but not responded to, oldest first.
  std::vector<Datagram> Finish();

 private:
  bool Answer(const Address& from, std::string_view bytes);

  const seal::KeyRing keys_;
  seal::DatagramSealer sealer_;
  wire::Codec codec_;
  wire::Packet ping_, ack_;
  std::string encoded_;
  std::vector<Datagram> held_;

  uv_loop_t loop_{};
  bool has_loop_ = false;
  UdpSocket udp_;
  Timer limit_{&loop_};
  Handle<uv_async_t> stop_;
  std::optional<uv_thread_t> thread_;
};

}  // namespace muster::runtime
