#include "tests/e2e/raw_socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/seal/stream_sealer.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::e2e {
namespace {

sockaddr_in SocketAddress(const std::string& ip, uint16_t port) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  inet_pton(AF_INET, ip.c_str(), &address.sin_addr);
  return address;
}

absl::StatusOr<int> Connect(int type, const std::string& from_ip, const std::string& to_ip,
                            uint16_t to_port) {
  const int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
  if (fd < 0) return absl::InternalError(absl::StrCat("socket: ", strerror(errno)));
  if (type == SOCK_STREAM) {  // as agents do; otherwise each further message waits for 40 ms
    const int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  }
  const sockaddr_in from = SocketAddress(from_ip, 0);
  const sockaddr_in to = SocketAddress(to_ip, to_port);
  if (bind(fd, reinterpret_cast<const sockaddr*>(&from), sizeof(from)) != 0 ||
      connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0) {
    const int cause = errno;
    close(fd);
    return absl::UnavailableError(absl::StrCat(to_ip, ": ", strerror(cause)));
  }
  return fd;
}

bool WaitReadable(int fd, Duration budget) {
  pollfd wanted = {fd, POLLIN, 0};
  return poll(&wanted, 1, static_cast<int>(budget.millis_ceil())) == 1;
}

// Does not wait for the agent. Returns -1 if the system has no socket left.
int StartConnection(const sockaddr_in& from, const sockaddr_in& to) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -1;
  const int on = 1;
  setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on));
  // A close by reset leaves the port free for the next connection.
  const linger reset = {1, 0};
  setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
  bind(fd, reinterpret_cast<const sockaddr*>(&from), sizeof(from));
  connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof(to));
  return fd;
}

// Lets this process open as many files as the system permits. Returns their number.
size_t RaiseFileLimit() {
  rlimit files = {};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_cur;
}

}  // namespace

absl::StatusOr<RawUdp> RawUdp::Open(const std::string& from_ip, const std::string& to_ip) {
  const absl::StatusOr<int> fd = Connect(SOCK_DGRAM, from_ip, to_ip, kDefaultPort);
  if (!fd.ok()) return fd.status();
  return RawUdp(*fd);
}

RawUdp::RawUdp(RawUdp&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}

RawUdp::~RawUdp() {
  if (fd_ >= 0) close(fd_);
}

bool RawUdp::Send(std::string_view datagram) {
  return send(fd_, datagram.data(), datagram.size(), 0) == static_cast<ssize_t>(datagram.size());
}

std::optional<std::string> RawUdp::Receive(Duration budget) {
  if (!WaitReadable(fd_, budget)) return std::nullopt;
  std::array<char, 65536> buffer;
  const ssize_t got = recv(fd_, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got < 0) return std::nullopt;
  return std::string(buffer.data(), static_cast<size_t>(got));
}

absl::StatusOr<RawTcp> RawTcp::Open(const std::string& from_ip, const std::string& to_ip,
                                    uint16_t to_port) {
  const absl::StatusOr<int> fd = Connect(SOCK_STREAM, from_ip, to_ip, to_port);
  if (!fd.ok()) return fd.status();
  return RawTcp(*fd);
}

RawTcp::RawTcp(RawTcp&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}

RawTcp::~RawTcp() {
  if (fd_ >= 0) close(fd_);
}

bool RawTcp::Greet(const seal::HostKey& host) {
  seal::StreamSealer sealer(seal::StreamSealer::Side::kOpener, {.host = &host});
  Send(sealer.TakeOutput());
  const std::optional<std::string> hello =
      ReadExactly(seal::StreamSealer::kHelloBytes, kTestDeadline);
  if (!hello.has_value()) return false;
  sealer.Append(*hello);
  std::string_view body;
  return sealer.Next(&body) == seal::StreamSealer::Result::kAgreed && Send(sealer.TakeOutput());
}

bool RawTcp::Send(std::string_view bytes) {
  return send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(bytes.size());
}

void RawTcp::FinishSending() { shutdown(fd_, SHUT_WR); }

std::optional<std::string> RawTcp::ReadToEnd(Duration budget) {
  std::string all;
  const TimePoint deadline = Now() + budget;
  while (Now() < deadline) {
    if (!WaitReadable(fd_, deadline - Now())) continue;
    std::array<char, 65536> buffer;
    const ssize_t got = recv(fd_, buffer.data(), buffer.size(), 0);
    if (got <= 0) return all;  // closed or reset
    all.append(buffer.data(), static_cast<size_t>(got));
  }
  return std::nullopt;
}

std::optional<std::string> RawTcp::ReadExactly(size_t size, Duration budget) {
  std::string all(size, '\0');
  size_t filled = 0;
  const TimePoint deadline = Now() + budget;
  while (filled < size && Now() < deadline) {
    if (!WaitReadable(fd_, deadline - Now())) continue;
    const ssize_t got = recv(fd_, all.data() + filled, size - filled, 0);
    if (got <= 0) return std::nullopt;
    filled += static_cast<size_t>(got);
  }
  return filled == size ? std::optional<std::string>(all) : std::nullopt;
}

TcpFlood::TcpFlood(const std::string& from_ip, const std::string& to_ip, int per_second)
    : thread_([=, this] { Run(from_ip, to_ip, per_second); }) {}

TcpFlood::~TcpFlood() {
  stopped_ = true;
  thread_.join();
}

void TcpFlood::Run(const std::string& from_ip, const std::string& to_ip, int per_second) {
  const sockaddr_in from = SocketAddress(from_ip, 0);
  const sockaddr_in to = SocketAddress(to_ip, kDefaultPort);
  const auto rate = static_cast<size_t>(per_second);
  std::vector<int> open(std::min(RaiseFileLimit() / 2, rate * 3 / 2), -1);
  size_t next = 0;
  while (!stopped_) {
    // One volley every 5 ms. A slow machine gets fewer connections.
    for (size_t i = 0; i < rate / 200; ++i, next = (next + 1) % open.size()) {
      if (open[next] >= 0) close(open[next]);
      open[next] = StartConnection(from, to);
      ++opened_;
    }
    HoldsFor(Duration::Millis(5), [] { return true; });
  }
  for (const int fd : open) {
    if (fd >= 0) close(fd);
  }
}

}  // namespace muster::e2e
