#include "src/runtime/udp_socket.h"

#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "src/base/system_error.h"
#include "src/runtime/next_hop.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

// Room for a burst: if 256 agents join at once through one seed, it gets a few hundred packets
// within milliseconds. This is kernel memory, used only while packets wait.
constexpr int kReceiveBufferBytes = 1 << 20;
// Packets for unresolved next hops may fill one of so many parts of the send buffer. It must be
// less than half, because Linux reports a socket as writable only below that.
constexpr uint32_t kSendBufferParts = 8;

bool HasSendBacklog(int fd) {
  uint32_t memory[SK_MEMINFO_VARS] = {};
  socklen_t size = sizeof memory;
  getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &size);
  return memory[SK_MEMINFO_WMEM_ALLOC] > memory[SK_MEMINFO_SNDBUF] / kSendBufferParts;
}

void ForbidFragments(int fd, bool ipv6_socket) {
  const int never_fragment = IP_PMTUDISC_DO;
  setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &never_fragment, sizeof never_fragment);
  if (ipv6_socket) {
    const int never_fragment_v6 = IPV6_PMTUDISC_DO;
    setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &never_fragment_v6, sizeof never_fragment_v6);
  }
}

// Binds `fd` to the port that `owner` holds, for sending only. The address is a reserved multicast
// group, so `fd` takes no packets from `owner`. Unlike SO_REUSEADDR, SO_REUSEPORT does not open the
// port to other users in the meantime.
bool BorrowPort(int fd, bool ipv6_socket, int owner, uint16_t port) {
  const sockaddr_storage group = ToSockaddr(
      ipv6_socket ? Address::V6({0xff, 0x0e}, port) : Address::V4(INADDR_UNSPEC_GROUP, port),
      ipv6_socket);
  const int on = 1;
  const int off = 0;
  setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  setsockopt(owner, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
  const bool is_bound = bind(fd, reinterpret_cast<const sockaddr*>(&group), sizeof group) == 0;
  setsockopt(owner, SOL_SOCKET, SO_REUSEPORT, &off, sizeof off);
  return is_bound;
}

// False if the kernel has not taken the packet. `from` and `to` are of the socket's family.
bool SendFrom(int fd, const sockaddr_storage& from, sockaddr_storage to, std::string_view bytes) {
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(in6_pktinfo))] = {};
  iovec data = {const_cast<char*>(bytes.data()), bytes.size()};
  msghdr message = {&to, sizeof to, &data, 1, control, sizeof control, 0};
  const auto attach = [&](int level, int type, const auto& info) {
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_len = CMSG_LEN(sizeof info);
    header->cmsg_level = level;
    header->cmsg_type = type;
    std::memcpy(control + CMSG_LEN(0), &info, sizeof info);
    message.msg_controllen = CMSG_SPACE(sizeof info);
  };
  if (from.ss_family == AF_INET) {
    attach(IPPROTO_IP, IP_PKTINFO,
           in_pktinfo{0, reinterpret_cast<const sockaddr_in&>(from).sin_addr, {}});
  } else {
    attach(IPPROTO_IPV6, IPV6_PKTINFO,
           in6_pktinfo{reinterpret_cast<const sockaddr_in6&>(from).sin6_addr, 0});
  }
  return sendmsg(fd, &message, 0) >= 0;
}

}  // namespace

struct UdpSocket::QueuedSend {
  uv_udp_send_t request;
  uint32_t probe_sequence;
  std::string bytes;
};

int UdpSocket::Bind(uv_loop_t* loop, const Address& bind, int taken_over) {
  const unsigned family = taken_over >= 0 ? AF_UNSPEC : bind.is_v4() ? AF_INET : AF_INET6;
  if (const int error = handle_.Open(this, uv_udp_init_ex, loop, family); error != 0) return error;
  if (taken_over >= 0) return uv_udp_open(handle_.get(), taken_over);
  // [::] means both IP versions, whatever net.ipv6.bindv6only says.
  const int off = 0;
  uv_fileno(handle_.base(), &fd_);
  if (!bind.is_v4()) setsockopt(fd_, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  const sockaddr_storage local = ToSockaddr(bind, !bind.is_v4());
  return uv_udp_bind(handle_.get(), reinterpret_cast<const sockaddr*>(&local), 0);
}

absl::Status UdpSocket::Open(uv_loop_t* loop, const Address& bind, int taken_over) {
  Close();
  queued_ = 0;
  if (const int error = Bind(loop, bind, taken_over); error != 0) {
    return BindError("UDP", bind, error);
  }
  sockaddr_storage actual{};
  int size = sizeof actual;
  uv_udp_getsockname(handle_.get(), reinterpret_cast<sockaddr*>(&actual), &size);
  bound_ = bind.WithPort(FromSockaddr(reinterpret_cast<const sockaddr*>(&actual)).port());
  Configure();
  return on_packet_ ? Read() : absl::OkStatus();
}

void UdpSocket::Configure() {
  uv_fileno(handle_.base(), &fd_);
  // uv_udp_open turns it on (libuv issue 4551). Then any user could bind the port, and get our
  // packets.
  const int off = 0;
  setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &off, sizeof off);
  // Exceed the system's limit if permitted; otherwise take what the system gives.
  if (setsockopt(fd_, SOL_SOCKET, SO_RCVBUFFORCE, &kReceiveBufferBytes,
                 sizeof kReceiveBufferBytes) != 0) {
    setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &kReceiveBufferBytes, sizeof kReceiveBufferBytes);
  }
  ForbidFragments(fd_, !bound_.is_v4());
}

absl::Status UdpSocket::StartReading(OnPacket on_packet, OnLateSend on_late_send) {
  on_packet_ = std::move(on_packet);
  on_late_send_ = std::move(on_late_send);
  return Read();
}

absl::Status UdpSocket::Read() {
  if (const int error = uv_udp_recv_start(handle_.get(), OnAllocate, OnReceive); error != 0) {
    return SystemError(-error).During("cannot read from UDP " + bound_.ToString());
  }
  return absl::OkStatus();
}

void UdpSocket::OnAllocate(uv_handle_t* handle, size_t, uv_buf_t* buffer) {
  auto* self = static_cast<UdpSocket*>(handle->data);
  *buffer = uv_buf_init(self->buffer_, sizeof self->buffer_);
}

void UdpSocket::OnReceive(uv_udp_t* handle, ssize_t size, const uv_buf_t* buffer,
                          const sockaddr* from, unsigned) {
  // No sender means that there is nothing more to read, or an error that the next read reports
  // again.
  if (size < 0 || from == nullptr) return;
  auto* self = static_cast<UdpSocket*>(handle->data);
  ++self->counters_.packets_in;
  self->counters_.bytes_in += static_cast<uint64_t>(size);
  self->on_packet_(FromSockaddr(from), std::string_view(buffer->base, static_cast<size_t>(size)));
}

// Linux charges a packet to its socket until the next hop is resolved, or for 3 s if that host is
// down. So such a packet gets a socket of its own. The kernel still sends it after close().
bool UdpSocket::SendAsideIfUnresolved(const Address& to, std::string_view bytes) {
  const uint64_t now = uv_now(handle_.get()->loop);
  if (to == resolved_ && now == resolved_at_) return false;
  if ((queued_ == 0 && !HasSendBacklog(fd_)) || !CanReach(bound_, to)) return false;
  const bool ipv6 = !to.is_v4();
  Address from = source_.is_set() && CanReach(source_, to) ? source_ : bound_;
  if (from.is_v4() != to.is_v4()) from = Address::V4(INADDR_ANY, 0);  // bound to [::]
  if (!IsNextHopUnresolved(from, to)) {
    resolved_ = to;
    resolved_at_ = now;
    return false;
  }
  const int fd = socket(ipv6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const absl::Cleanup close_it = [fd] { close(fd); };
  ForbidFragments(fd, ipv6);
  return BorrowPort(fd, ipv6, fd_, bound_.port()) &&
         SendFrom(fd, ToSockaddr(from, ipv6), ToSockaddr(to, ipv6), bytes);
}

void UdpSocket::Send(const Address& to, std::string_view bytes, uint32_t probe_sequence) {
  const sockaddr_storage remote = ToSockaddr(to, !bound_.is_v4());
  const auto* target = reinterpret_cast<const sockaddr*>(&remote);
  const uv_buf_t buffer =
      uv_buf_init(const_cast<char*>(bytes.data()), static_cast<unsigned>(bytes.size()));
  const bool is_sent = SendAsideIfUnresolved(to, bytes) ||
                       (source_.is_set() && queued_ == 0 && CanReach(source_, to) &&
                        SendFrom(fd_, ToSockaddr(source_, !bound_.is_v4()), remote, bytes));
  const int sent = is_sent ? 0 : uv_udp_try_send(handle_.get(), &buffer, 1, target);
  if (sent >= 0) {
    ++counters_.packets_out;
    counters_.bytes_out += bytes.size();
  } else if (sent == UV_EAGAIN) {
    Queue(target, bytes, probe_sequence);
  } else {
    ++counters_.send_errors;
  }
}

void UdpSocket::Queue(const sockaddr* to, std::string_view bytes, uint32_t probe_sequence) {
  if (queued_ >= kQueuedMax) {
    ++counters_.send_dropped;
    return;
  }
  auto send = std::make_unique<QueuedSend>();
  send->probe_sequence = probe_sequence;
  send->bytes = bytes;
  send->request.data = send.get();
  const uv_buf_t buffer =
      uv_buf_init(send->bytes.data(), static_cast<unsigned>(send->bytes.size()));
  if (uv_udp_send(&send->request, handle_.get(), &buffer, 1, to, OnSent) != 0) {
    ++counters_.send_errors;
    return;
  }
  ++queued_;
  send.release();
}

void UdpSocket::QueueForTest(const Address& to, std::string_view bytes, uint32_t probe_sequence) {
  const sockaddr_storage remote = ToSockaddr(to, !bound_.is_v4());
  Queue(reinterpret_cast<const sockaddr*>(&remote), bytes, probe_sequence);
}

void UdpSocket::OnSent(uv_udp_send_t* request, int status) {
  const std::unique_ptr<QueuedSend> send(static_cast<QueuedSend*>(request->data));
  auto* self = static_cast<UdpSocket*>(request->handle->data);
  if (self == nullptr) return;  // closed
  --self->queued_;
  if (status != 0) {
    ++self->counters_.send_errors;
    return;
  }
  ++self->counters_.packets_out;
  self->counters_.bytes_out += send->bytes.size();
  if (send->probe_sequence != 0 && self->on_late_send_) self->on_late_send_(send->probe_sequence);
}

bool UdpSocket::HasInput() const {
  int bytes = 0;
  return ioctl(fd_, FIONREAD, &bytes) == 0 && bytes > 0;
}

}  // namespace muster::runtime
