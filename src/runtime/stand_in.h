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

// Responds to pings on its own thread while a restarted agent loads its saved state. In a large
// cluster, loading takes longer than the failure detection timeout, so peers would otherwise mark
// the agent as failed. Call Finish() or Stop() before the agent itself reads from the UDP socket.
//
// The acks carry the epoch (restart counter) of the previous process, so they do not announce the
// restart. The agent's own encrypted datagrams then have a higher epoch than the acks, so peers do
// not reject them as replays.
class StandIn {
 public:
  // The maximum number of unhandled datagrams that are buffered for Finish() to return. It roughly
  // matches the capacity of the socket's receive buffer.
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
