#include "src/runtime/checks/port_probe.h"

#include <sys/socket.h>

#include <charconv>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/runtime/sockaddr.h"

namespace muster::runtime {
namespace {

// "HTTP/1.1 200" is enough of an answer.
constexpr size_t kStatusBytes = 12;
constexpr size_t kInterimBytesMax = 65'536;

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

bool IsInterim(std::string_view answer) {
  return answer.size() >= kStatusBytes && answer.starts_with("HTTP/1.") &&
         answer.substr(8, 2) == " 1" && answer.substr(9, 3) != "101";
}

CheckResult NotHttp() { return {CheckResult::Kind::kNotHttp, "the answer is not HTTP"}; }

// What the beginning of an answer shows.
CheckResult ResultOfAnswer(std::string_view answer) {
  if (!answer.starts_with("HTTP/1.") || answer[8] != ' ') return NotHttp();
  const std::string status(answer.substr(9, 3));
  if (status[0] == '2' || status[0] == '3') return {};
  int number = 0;
  std::from_chars(status.data(), status.data() + status.size(), number);
  return {CheckResult::Kind::kHttpStatus, "HTTP status " + status, number};
}

CheckResult ResultOfError(int uv_error) {
  const bool is_refused = uv_error == UV_ECONNREFUSED;
  return {is_refused ? CheckResult::Kind::kRefused : CheckResult::Kind::kSystemError,
          uv_strerror(uv_error), -uv_error};
}

}  // namespace

void PortProbe::Start(uv_loop_t* loop, const Address& where, const std::string& path,
                      Duration timeout, Done done) {
  done_ = std::move(done);
  answer_.clear();
  request_.clear();
  if (!path.empty()) {
    request_ = absl::StrCat("GET ", path, " HTTP/1.1\r\nHost: ", where.ToString(),
                            "\r\nUser-Agent: muster\r\nAccept: */*\r\nConnection: close\r\n\r\n");
  }
  socket_.data = connect_.data = this;
  uv_tcp_init(loop, &socket_);
  limit_.emplace(loop).Start(static_cast<uint64_t>(timeout.millis_ceil()), [this, timeout] {
    Finish(
        {CheckResult::Kind::kTimedOut, absl::StrCat("no answer within ", FormatDuration(timeout))});
  });
  const sockaddr_storage target = ToSockaddr(where, !where.is_v4());
  const int error = uv_tcp_connect(
      &connect_, &socket_, reinterpret_cast<const sockaddr*>(&target),
      [](uv_connect_t* request, int status) { Self(request->data)->HandleConnected(status); });
  if (error != 0) Finish(ResultOfError(error));
}

void PortProbe::HandleConnected(int error) {
  if (!limit_) return;
  if (error != 0) return Finish(ResultOfError(error));
  if (IsConnectedToItself(socket_)) return Finish(ResultOfError(UV_ECONNREFUSED));
  if (request_.empty()) return Finish({});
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
  if (size == UV_EOF) {
    return Finish({CheckResult::Kind::kOther, "it closed the connection without an answer"});
  }
  if (size < 0) return Finish({CheckResult::Kind::kOther, uv_strerror(static_cast<int>(size))});
  answer_.append(buffer_, static_cast<size_t>(size));
  // Answers such as "103 Early Hints" come before the real one (RFC 9110, 15.2).
  while (IsInterim(answer_)) {
    const size_t end = answer_.find("\r\n\r\n");
    if (end == answer_.npos) {
      if (answer_.size() > kInterimBytesMax) Finish(NotHttp());
      return;
    }
    answer_.erase(0, end + 4);
  }
  if (answer_.size() >= kStatusBytes) Finish(ResultOfAnswer(answer_));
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
