#include "src/dns/socket.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <bit>
#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"

namespace muster::dns {
namespace {

constexpr int kBacklog = 511;
constexpr int kReceiveBytes = 1 << 20;  // buffers the queries during a burst or a restart

union SocketAddress {
  sockaddr_in6 v6;
  sockaddr_in v4;
  sockaddr any;
};

// Returns the local address of `fd`, or an unset address if it is not a socket of this type.
Address BoundTo(int fd, int type) {
  int actual = 0;
  socklen_t type_size = sizeof actual;
  SocketAddress local = {};
  socklen_t size = sizeof local;
  if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &actual, &type_size) != 0 || actual != type ||
      getsockname(fd, &local.any, &size) != 0) {
    return {};
  }
  if (local.any.sa_family == AF_INET) {
    return Address::V4(ntohl(local.v4.sin_addr.s_addr), ntohs(local.v4.sin_port));
  }
  if (local.any.sa_family != AF_INET6) return {};
  return Address::V6(std::bit_cast<std::array<uint8_t, 16>>(local.v6.sin6_addr),
                     ntohs(local.v6.sin6_port));
}

// Returns the descriptor, or a negative errno.
int Bind(const Address& address, int type) {
  const int fd =
      socket(address.is_v4() ? AF_INET : AF_INET6, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -errno;
  const int on = 1;
  // With UDP, SO_REUSEADDR would let a second agent take the queries of the first.
  if (type == SOCK_STREAM) setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (type == SOCK_DGRAM) setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &kReceiveBytes, sizeof(int));
  SocketAddress local = {};
  const std::string ip = address.IpToString();
  if (address.is_v4()) {
    uv_ip4_addr(ip.c_str(), address.port(), &local.v4);
  } else {
    uv_ip6_addr(ip.c_str(), address.port(), &local.v6);
  }
  if (bind(fd, &local.any, sizeof local) == 0 &&
      (type == SOCK_DGRAM || listen(fd, kBacklog) == 0)) {
    return fd;
  }
  const int error = errno;
  close(fd);
  return -error;
}

absl::Status ListenError(Transport transport, const Address& address, int error) {
  const std::string what = absl::StrCat(
      "cannot serve DNS on ", transport == Transport::kUdp ? "UDP " : "TCP ", address.ToString());
  switch (error) {
    case UV_EADDRINUSE:
      return Error(errors::kPortInUse, what, "another process is using the port",
                   absl::StrCat("stop that process, or choose another port with --dns IP:PORT; to "
                                "find the process, run: sudo ss -tulpn sport = :",
                                address.port()));
    case UV_EACCES:
    case UV_EPERM:
      return Error(errors::kPortForbidden, what,
                   "a port below 1024 requires the CAP_NET_BIND_SERVICE capability",
                   "add it to AmbientCapabilities and CapabilityBoundingSet in the systemd unit, "
                   "or use --dns " +
                       address.WithPort(8600).ToString());
    case UV_EADDRNOTAVAIL:
    case UV_EAFNOSUPPORT:
      return Error(errors::kAddressNotLocal, what, "no interface of this host has the address",
                   absl::StrCat(address.is_v4() ? "wait until lo is up" : "enable IPv6 on lo",
                                ", or set --dns to an address that 'ip address show lo' lists"));
    default:
      return SystemError(-error).During(what);
  }
}

}  // namespace

absl::Status Socket::Listen(uv_loop_t* loop, void* owner, Transport transport, Address* address,
                            int taken_over) {
  const int type = transport == Transport::kUdp ? SOCK_DGRAM : SOCK_STREAM;
  if (taken_over >= 0 && BoundTo(taken_over, type) != *address) {
    close(std::exchange(taken_over, -1));
  }
  const int fd = taken_over >= 0 ? taken_over : Bind(*address, type);
  const int error = fd < 0 ? fd : Adopt(loop, owner, fd);
  if (error != 0) return ListenError(transport, *address, error);
  *address = BoundTo(fd, type);
  return absl::OkStatus();
}

int Socket::Adopt(uv_loop_t* loop, void* owner, int fd) {
  Close();
  fd_ = fd;
  const int error = poll_.Open(owner, uv_poll_init, loop, fd);
  if (error != 0) Close();
  return error;
}

void Socket::Watch(int events, uv_poll_cb on_ready) {
  if (poll_.is_open()) uv_poll_start(poll_.get(), events, on_ready);
}

void Socket::Close() {
  poll_.Close();
  if (fd_ >= 0) close(std::exchange(fd_, -1));
}

}  // namespace muster::dns
