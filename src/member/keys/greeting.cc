#include "src/member/keys/greeting.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "src/runtime/loop/clock.h"
#include "src/runtime/sockaddr.h"
#include "src/seal/stream_sealer.h"
#include "src/store/disk/durable_file.h"

namespace muster::member {
namespace {

// The handshake with one peer. Its output fits a new socket's buffer, so writes are never partial.
class KeyHandshake {
 public:
  KeyHandshake(const seal::Credentials& credentials, const Address& bind, const Address& peer)
      : socket_(runtime::OpenClientSocket(bind, !peer.is_v4())),
        sealer_(seal::StreamSealer::Side::kOpener, credentials) {
    const sockaddr_storage to = runtime::ToSockaddr(peer, !peer.is_v4());
    is_over_ = connect(socket_.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to) != 0 &&
               errno != EINPROGRESS;
    sealer_.Finish();
  }

  bool is_over() const { return is_over_; }
  pollfd wanted() const {
    return {is_over_ ? -1 : socket_.get(), is_connected_ ? short{POLLIN} : short{POLLOUT}, 0};
  }

  // Call this when the socket is ready or has failed. The peer closes it after reading our EOF.
  void Advance() {
    if (is_connected_) Read();
    is_connected_ = true;
    const std::string output = sealer_.TakeOutput();
    if (output.empty()) return;
    if (send(socket_.get(), output.data(), output.size(), MSG_NOSIGNAL) < 0) is_over_ = true;
    if (!sealer_.awaits_hello()) shutdown(socket_.get(), SHUT_WR);
  }

 private:
  void Read() {
    using Result = seal::StreamSealer::Result;
    char bytes[512];
    const ssize_t size = recv(socket_.get(), bytes, sizeof bytes, 0);
    if (size > 0) sealer_.Append({bytes, static_cast<size_t>(size)});
    std::string_view body;
    Result result = sealer_.Next(&body);
    if (result == Result::kAgreed) result = sealer_.Next(&body);
    is_over_ = size <= 0 || result != Result::kNeedMore;
  }

  const store::Descriptor socket_;
  seal::StreamSealer sealer_;
  bool is_connected_ = false;
  bool is_over_ = false;
};

}  // namespace

void GreetPeers(const seal::Credentials& credentials, const Address& bind,
                const std::vector<Address>& peers, seal::KeyId awaited) {
  std::deque<KeyHandshake> greetings;
  for (const Address& peer : peers) greetings.emplace_back(credentials, bind, peer);
  const TimePoint end = runtime::MonotonicNow() + kGreetFor;
  while (credentials.keys->first().id() != awaited) {
    std::vector<pollfd> sockets;
    bool is_any_open = false;
    for (const KeyHandshake& greeting : greetings) {
      sockets.push_back(greeting.wanted());
      is_any_open = is_any_open || !greeting.is_over();
    }
    const int64_t left_ms = (end - runtime::MonotonicNow()).millis_ceil();
    if (!is_any_open || left_ms <= 0) return;
    poll(sockets.data(), sockets.size(), static_cast<int>(left_ms));
    for (size_t i = 0; i < sockets.size(); ++i) {
      if (sockets[i].revents != 0) greetings[i].Advance();
    }
  }
}

}  // namespace muster::member
