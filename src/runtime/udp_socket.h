#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/runtime/loop/handle.h"

namespace muster::runtime {

// The UDP socket for gossip: non-blocking, don't-fragment. Failed sends are only counted. Use one
// thread. Packets for dead hosts on the link cannot fill it: see NEIGHBOURS.md.
//
// It reads one packet per system call into one small buffer. libuv's recvmmsg mode uses chunks of
// 64 KiB, so each packet of a burst takes memory pages of its own. An agent at rest gains nothing
// from it: it finds one packet when it wakes up.
class UdpSocket {
 public:
  // Larger than any valid datagram (1,200), so that larger ones are noticed.
  static constexpr size_t kReceiveBytes = 2048;
  // Packets that may wait for room in the kernel's buffer. Further ones are dropped and counted.
  static constexpr size_t kQueuedMax = 256;

  struct Counters {
    uint64_t packets_in = 0;
    uint64_t packets_out = 0;
    uint64_t bytes_in = 0;
    uint64_t bytes_out = 0;
    uint64_t send_errors = 0;   // refused by the system: no route, firewall, too large for the path
    uint64_t send_dropped = 0;  // the queue was full
  };
  using OnPacket = std::function<void(const Address& from, std::string_view bytes)>;
  // A queued ping has just been sent.
  using OnLateSend = std::function<void(uint32_t probe_sequence)>;

  // Port 0 takes any free port. `taken_over`, if not -1, is already bound to `bind`. A second
  // call replaces the socket, and drops the packets that wait.
  absl::Status Open(uv_loop_t* loop, const Address& bind, int taken_over = -1);
  absl::Status StartReading(OnPacket on_packet, OnLateSend on_late_send);
  void Send(const Address& to, std::string_view bytes, uint32_t probe_sequence);
  // Packets leave from this IP, if the kernel allows it. Unset: the kernel chooses.
  void set_source(const Address& source) { source_ = source; }
  // Whether a packet waits in the kernel.
  bool HasInput() const;
  // Drops the packets that wait. Send nothing afterwards.
  void Close() { handle_.Close(); }

  const Address& bound() const { return bound_; }
  int fd() const { return fd_; }
  const Counters& counters() const { return counters_; }
  size_t queued() const { return queued_; }
  // Sends as if the kernel's buffer were full. On loopback it never is.
  void QueueForTest(const Address& to, std::string_view bytes, uint32_t probe_sequence);

 private:
  struct QueuedSend;
  static void OnAllocate(uv_handle_t* handle, size_t suggested, uv_buf_t* buffer);
  static void OnReceive(uv_udp_t* handle, ssize_t size, const uv_buf_t* buffer,
                        const sockaddr* from, unsigned flags);
  static void OnSent(uv_udp_send_t* request, int status);
  int Bind(uv_loop_t* loop, const Address& bind, int taken_over);
  void Configure();
  absl::Status Read();
  bool SendAsideIfUnresolved(const Address& to, std::string_view bytes);
  void Queue(const sockaddr* to, std::string_view bytes, uint32_t probe_sequence);

  Handle<uv_udp_t> handle_;
  int fd_ = -1;
  Address bound_;
  Address source_;
  // The last destination whose next hop was resolved, and the loop's time of that lookup.
  Address resolved_;
  uint64_t resolved_at_ = 0;
  Counters counters_;
  size_t queued_ = 0;
  OnPacket on_packet_;
  OnLateSend on_late_send_;
  char buffer_[kReceiveBytes];
};

}  // namespace muster::runtime
