#include "src/runtime/tcp_listener.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

constexpr int kBacklog = 511;
constexpr uint64_t kAcceptAgainMs = 100;

// Returns the descriptor, or a negative errno.
int ListenAt(const Address& address) {
  const bool ipv6 = !address.is_v4();
  const int fd = socket(ipv6 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -errno;
  const int on = 1;
  const int off = 0;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (ipv6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  const sockaddr_storage local = ToSockaddr(address, ipv6);
  const socklen_t size = ipv6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  if (bind(fd, reinterpret_cast<const sockaddr*>(&local), size) == 0 && listen(fd, kBacklog) == 0) {
    return fd;
  }
  const int error = errno;
  close(fd);
  return -error;
}

}  // namespace

absl::Status TcpListener::Open(uv_loop_t* loop, const Address& address, int taken_over,
                               OnConnection on_connection) {
  const int fd = taken_over >= 0 ? taken_over : ListenAt(address);
  if (fd < 0) return BindError("TCP", address, fd);
  if (const int error = poll_.Open(this, uv_poll_init, loop, fd); error != 0) {
    close(fd);
    return BindError("TCP", address, error);
  }
  fd_ = fd;
  on_connection_ = std::move(on_connection);
  later_.emplace(loop);
  Watch();
  return absl::OkStatus();
}

void TcpListener::SetPaused(bool is_paused) {
  if (std::exchange(is_paused_, is_paused) != is_paused && fd_ >= 0) Watch();
}

void TcpListener::Watch() {
  if (is_paused_) {
    uv_poll_stop(poll_.get());
    return;
  }
  uv_poll_start(poll_.get(), UV_READABLE, [](uv_poll_t* poll, int, int) {
    auto* const self = static_cast<TcpListener*>(poll->data);
    // Accept after all reads of this loop iteration, because they can pause the listener.
    self->later_->Start(0, [self] { self->AcceptOne(); });
  });
}

void TcpListener::AcceptOne() {
  if (is_paused_) return;
  sockaddr_storage peer{};
  socklen_t size = sizeof peer;
  auto* const address = reinterpret_cast<sockaddr*>(&peer);
  const int fd = accept4(fd_, address, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd >= 0) return on_connection_(fd, FromSockaddr(address));
  if (errno != EMFILE && errno != ENFILE && errno != ENOMEM && errno != ENOBUFS) return;
  uv_poll_stop(poll_.get());
  later_->Start(kAcceptAgainMs, [this] { Watch(); });
}

void TcpListener::Close() {
  later_.reset();
  poll_.Close();
  if (fd_ >= 0) close(std::exchange(fd_, -1));
}

}  // namespace muster::runtime
