#include "src/dns/tcp_listener.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <span>
#include <utility>

#include "src/dns/packet.h"

namespace muster::dns {
namespace {

constexpr size_t kLengthSize = 2;
constexpr uint64_t kAcceptAgainMs = 100;  // the delay after running out of descriptors

bool MustWait() { return errno == EAGAIN || errno == EINTR; }

// Returns the number of bytes sent, or nullopt if the connection is broken.
std::optional<size_t> SendSome(int fd, std::span<const uint8_t> bytes) {
  const ssize_t sent = send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (sent < 0 && !MustWait()) return std::nullopt;
  return static_cast<size_t>(std::max<ssize_t>(sent, 0));
}

}  // namespace

struct TcpListener::Connection {
  explicit Connection(TcpListener* of) : listener(of), idle(of->loop_) {}

  // Returns how many bytes to read for the current query, including its length prefix. An oversized
  // query is read only far enough for the zone to reject it.
  size_t wanted() const {
    return kLengthSize + (received < kLengthSize ? 0 : std::min(length(), kMaxQuery + 1));
  }
  size_t length() const { return static_cast<size_t>(query[0] << 8 | query[1]); }

  TcpListener* const listener;
  Socket socket;
  runtime::Timer idle;
  uint64_t renewed_ms = 0;
  std::array<uint8_t, kLengthSize + kMaxQuery + 1> query = {};
  size_t received = 0;
  std::vector<uint8_t> unsent;
};

TcpListener::TcpListener(uv_loop_t* loop, Zone* zone, const Limits& limits)
    : loop_(loop),
      zone_(zone),
      limits_(limits),
      answer_(std::make_unique_for_overwrite<uint8_t[]>(kLengthSize + kMaxMessage)),
      rest_(loop) {}

TcpListener::~TcpListener() = default;

absl::Status TcpListener::Open(Address* address, int taken_over) {
  absl::Status status = socket_.Listen(loop_, this, Transport::kTcp, address, taken_over);
  Watch();
  return status;
}

void TcpListener::SetPaused(bool is_paused) {
  is_paused_ = is_paused;
  Watch();
}

void TcpListener::Close() {
  connections_.clear();
  rest_.Stop();
  socket_.Close();
}

void TcpListener::Watch() {
  rest_.Stop();
  socket_.Watch(is_paused_ ? 0 : UV_READABLE, [](uv_poll_t* poll, int status, int) {
    auto* const self = static_cast<TcpListener*>(poll->data);
    status < 0 ? self->PauseAcceptingFor(kAcceptAgainMs) : self->AcceptOne();
  });
}

void TcpListener::PauseAcceptingFor(uint64_t ms) {
  socket_.Watch(0, nullptr);
  rest_.Start(ms, [this] { Watch(); });
}

void TcpListener::AcceptOne() {
  if (connections_.size() >= limits_.connections) {
    const auto& idlest = *std::ranges::min_element(
        connections_, {}, [](const auto& connection) { return connection->renewed_ms; });
    const uint64_t idle_ms = uv_now(loop_) - idlest->renewed_ms;
    if (idle_ms < limits_.crowded_idle_ms)
      return PauseAcceptingFor(limits_.crowded_idle_ms - idle_ms);
    Drop(idlest.get());
  }
  const int fd = accept4(socket_.fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd < 0) {
    if (!MustWait() && errno != ECONNABORTED) PauseAcceptingFor(kAcceptAgainMs);
    return;
  }
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  auto connection = std::make_unique<Connection>(this);
  if (connection->socket.Adopt(loop_, connection.get(), fd) != 0) return;
  Watch(connection.get());
  Renew(connection.get());
  connections_.push_back(std::move(connection));
}

void TcpListener::Watch(Connection* connection) {
  const int events = connection->unsent.empty() ? UV_READABLE : UV_WRITABLE;
  connection->socket.Watch(events, [](uv_poll_t* poll, int status, int) {
    auto* const ready = static_cast<Connection*>(poll->data);
    TcpListener* const self = ready->listener;
    const bool goes_on =
        status == 0 && (ready->unsent.empty() ? self->Read(ready) : self->Write(ready));
    if (!goes_on) self->Drop(ready);
  });
}

void TcpListener::Renew(Connection* connection) {
  connection->renewed_ms = uv_now(loop_);
  connection->idle.Start(limits_.idle_ms, [this, connection] { Drop(connection); });
}

// Never reads into the next query, so the event loop reports that one in its next iteration.
bool TcpListener::Read(Connection* connection) {
  const int fd = connection->socket.fd();
  while (connection->received < connection->wanted()) {
    const ssize_t got = recv(fd, connection->query.data() + connection->received,
                             connection->wanted() - connection->received, 0);
    if (got <= 0) return got < 0 && MustWait();
    connection->received += static_cast<size_t>(got);
  }
  const std::span query(connection->query.data() + kLengthSize,
                        std::exchange(connection->received, 0) - kLengthSize);
  const size_t size = zone_->Respond(query, Transport::kTcp, answer_.get() + kLengthSize);
  if (size == 0) return false;
  answer_[0] = static_cast<uint8_t>(size >> 8);
  answer_[1] = static_cast<uint8_t>(size);
  const std::span answer(answer_.get(), kLengthSize + size);
  const std::optional<size_t> sent = SendSome(fd, answer);
  if (!sent || connection->length() > kMaxQuery) return false;
  Renew(connection);
  if (*sent == answer.size()) return true;
  connection->unsent.assign(answer.begin() + static_cast<std::ptrdiff_t>(*sent), answer.end());
  Watch(connection);
  return true;
}

bool TcpListener::Write(Connection* connection) {
  std::vector<uint8_t>& unsent = connection->unsent;
  const std::optional<size_t> sent = SendSome(connection->socket.fd(), unsent);
  if (!sent) return false;
  unsent.erase(unsent.begin(), unsent.begin() + static_cast<std::ptrdiff_t>(*sent));
  if (unsent.empty()) Watch(connection);
  return true;
}

void TcpListener::Drop(Connection* connection) {
  std::erase_if(connections_, [connection](const auto& each) { return each.get() == connection; });
  if (rest_.is_active()) Watch();
}

}  // namespace muster::dns
