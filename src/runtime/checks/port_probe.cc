#include "src/runtime/checks/port_probe.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

PortProbe* Self(void* data) { return static_cast<PortProbe*>(data); }

// A dial to a free port can get this very port as its own, and then reaches itself.
bool IsConnectedToItself(const uv_tcp_t& socket) {
  sockaddr_storage own{};
  sockaddr_storage other{};
  int own_size = sizeof own;
  int other_size = sizeof other;
  uv_tcp_getsockname(&socket, reinterpret_cast<sockaddr*>(&own), &own_size);
  uv_tcp_getpeername(&socket, reinterpret_cast<sockaddr*>(&other), &other_size);
  return FromSockaddr(reinterpret_cast<sockaddr*>(&own)) ==
         FromSockaddr(reinterpret_cast<sockaddr*>(&other));
}

// Servers count a client that connects and hangs up as a fault, and MariaDB blocks its address
// after 100 of them. So the last packet of the TCP handshake is held back, and a reset replaces it.
// The server's kernel has answered by then, but its program never gets the connection.
void HoldBackLastAck(int fd) {
  const int is_quick = 0;
  setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, sizeof is_quick);
}

// After 200 ms, Linux sends that packet by itself. The program then has the connection, and a reset
// would be an error for it.
void ResetIfStillHeldBack(int fd) {
  // The kernel's struct tcp_info, of which glibc declares only the beginning.
  constexpr size_t kTotalRetrans = 25, kSegsOut = 34;
  std::array<uint32_t, kSegsOut + 1> info{};
  socklen_t size = sizeof info;
  getsockopt(fd, IPPROTO_TCP, TCP_INFO, info.data(), &size);
  const bool has_sent_only_syn = info[kSegsOut] == 1 + info[kTotalRetrans];
  const linger at_once = {.l_onoff = 1, .l_linger = 0};
  if (has_sent_only_syn) setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

CheckResult ResultOfError(int uv_error) {
  const bool is_refused = uv_error == UV_ECONNREFUSED;
  return {is_refused ? CheckResult::Kind::kRefused : CheckResult::Kind::kSystemError,
          uv_strerror(uv_error), -uv_error};
}

}  // namespace

void PortProbe::Start(uv_loop_t* loop, const Address& where, std::string request, Duration timeout,
                      Done done, ResponseDrain* drain) {
  drain_ = drain;
  purpose_ = request.empty() ? Purpose::kKnock : Purpose::kAsk;
  request_ = std::move(request);
  answer_ = HttpAnswer();
  Dial(loop, where, timeout, std::move(done));
}

void PortProbe::Open(uv_loop_t* loop, const Address& where, Duration timeout, Done done) {
  purpose_ = Purpose::kOpen;
  Dial(loop, where, timeout, std::move(done));
}

void PortProbe::Dial(uv_loop_t* loop, const Address& where, Duration timeout, Done done) {
  done_ = std::move(done);
  has_connected_ = false;
  socket_.data = connect_.data = this;
  uv_tcp_init(loop, &socket_);
  limit_.emplace(loop).Start(static_cast<uint64_t>(timeout.millis_ceil()), [this, timeout] {
    Finish(
        {CheckResult::Kind::kTimedOut, absl::StrCat("no answer within ", FormatDuration(timeout))});
  });
  const sockaddr_storage target = ToSockaddr(where, !where.is_v4());
  const int fd = socket(target.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return Finish(ResultOfError(-errno));
  uv_tcp_open(&socket_, fd);
  if (purpose_ == Purpose::kKnock) HoldBackLastAck(fd);
  const int error = uv_tcp_connect(
      &connect_, &socket_, reinterpret_cast<const sockaddr*>(&target),
      [](uv_connect_t* request, int status) { Self(request->data)->HandleConnected(status); });
  if (error != 0) Finish(ResultOfError(error));
}

void PortProbe::HandleConnected(int error) {
  if (!limit_) return;
  if (error != 0) return Finish(ResultOfError(error));
  if (IsConnectedToItself(socket_)) return Finish(ResultOfError(UV_ECONNREFUSED));
  has_connected_ = true;
  int fd = -1;
  uv_fileno(reinterpret_cast<uv_handle_t*>(&socket_), &fd);
  if (purpose_ == Purpose::kKnock) {
    ResetIfStillHeldBack(fd);
    return Finish({});
  }
  if (purpose_ == Purpose::kOpen) {
    opened_ = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    return Finish(opened_ < 0 ? ResultOfError(-errno) : CheckResult());
  }
  auto* const stream = reinterpret_cast<uv_stream_t*>(&socket_);
  uv_buf_t request = uv_buf_init(request_.data(), static_cast<unsigned>(request_.size()));
  // If this fails, the read does, too.
  uv_write(&write_, stream, &request, 1, [](uv_write_t*, int) {});
  uv_read_start(
      stream,
      [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
        PortProbe* const self = Self(handle->data);
        *buffer = uv_buf_init(self->buffer_, sizeof self->buffer_);
      },
      [](uv_stream_t* socket, ssize_t size, const uv_buf_t*) { Self(socket->data)->Read(size); });
}

void PortProbe::Read(ssize_t size) {
  if (size == UV_EOF) return Finish(HttpAnswer::CutShort());
  if (size < 0) return Finish({CheckResult::Kind::kHungUp, uv_strerror(static_cast<int>(size))});
  std::optional<CheckResult> result = answer_.Add({buffer_, static_cast<size_t>(size)});
  if (!result) return;
  if (drain_ != nullptr && result->kind == CheckResult::Kind::kHttpStatus) {
    int fd = -1;
    uv_fileno(reinterpret_cast<uv_handle_t*>(&socket_), &fd);
    drain_->Start(fd, {.start = answer_.start()});
  }
  Finish(*std::move(result));
}

void PortProbe::Finish(CheckResult result) {
  if (!limit_) return;
  limit_.reset();
  result_ = std::move(result);
  uv_close(reinterpret_cast<uv_handle_t*>(&socket_), [](uv_handle_t* handle) {
    PortProbe* const self = Self(handle->data);
    // `done` can start the next try.
    const Done done = std::exchange(self->done_, nullptr);
    done(CheckResult(self->result_));
  });
}

}  // namespace muster::runtime
