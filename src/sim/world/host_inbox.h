#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/core/node.h"

namespace muster::sim {

// Keeps input that reaches a host while its process does not read: the buffers of the kernel.
class HostInbox {
 public:
  struct Input {
    enum class Kind : uint8_t { kDatagram, kOpened, kMessages, kEnded };
    Kind kind = Kind::kDatagram;
    core::StreamId stream = 0;
    core::StreamEnd end = core::StreamEnd::kClosed;
    Address from = Address();
    HostId opener = HostId();  // kOpened: of a stream that the host accepted
    std::string bytes = {};
  };
  // The default receive buffer of a Linux socket, and what it counts for a datagram beside its
  // payload.
  static constexpr size_t kUdpBufferBytes = 212'992;
  static constexpr size_t kUdpOverheadBytes = 768;
  // Connections that the kernel accepts while the process does not (libuv's usual backlog).
  static constexpr size_t kBacklogMax = 128;

  // False if the socket's buffer is full. Then the datagram is lost.
  bool AddDatagram(const Address& from, std::string_view bytes);
  void Add(Input input);
  // The oldest input; there must be one.
  Input TakeFirst();

  bool empty() const { return inputs_.empty(); }
  bool is_backlog_full() const { return opened_ >= kBacklogMax; }

 private:
  std::deque<Input> inputs_;  // oldest first
  size_t udp_bytes_ = 0;
  size_t opened_ = 0;  // connections in the inbox
};

}  // namespace muster::sim
