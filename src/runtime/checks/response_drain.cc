#include "src/runtime/checks/response_drain.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "src/runtime/checks/http_answer.h"

namespace muster::runtime {
namespace {

constexpr uint64_t kDrainTickMs = 50;

void SendLastBytes(int socket, const std::string& bytes) {
  if (!bytes.empty()) send(socket, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace

ResponseDrain::~ResponseDrain() {
  on_body_ = nullptr;
  Close();
}

void ResponseDrain::Start(int socket, OpenResponse response) {
  Close();
  socket_ = fcntl(socket, F_DUPFD_CLOEXEC, 0);
  response_ = std::move(response);
  bytes_ = 0;
  if (socket_ < 0 || poll_.Open(this, uv_poll_init, loop_, socket_) != 0) return Close();
  uv_poll_start(poll_.get(), UV_READABLE, [](uv_poll_t* poll, int error, int) {
    auto* const self = static_cast<ResponseDrain*>(poll->data);
    error == 0 ? self->Read() : self->Close();
  });
  CloseWithin(kTimeMaxMs);
}

void ResponseDrain::KeepBody(BodyHandler handler) {
  if (socket_ >= 0) on_body_ = std::move(handler);
}

void ResponseDrain::CloseWithin(uint64_t delay_ms) {
  if (socket_ < 0) return;
  const uint64_t until_ms = limit_.now_ms() + std::min(delay_ms, kTimeMaxMs);
  limit_.Start(std::min(delay_ms, kDrainTickMs), [this, until_ms, seen = bytes_] {
    if (limit_.now_ms() >= until_ms) return Close();
    // Half-close an idle connection, because a server that ignores "Connection: close" waits for
    // another request, and may block other clients meanwhile. A slow server can still send the
    // rest.
    if (bytes_ == seen) {
      SendLastBytes(socket_, std::exchange(response_.close_notify, {}));
      shutdown(socket_, SHUT_WR);
    }
    CloseWithin(until_ms - limit_.now_ms());
  });
}

void ResponseDrain::Read() {
  char buffer[64 * 1024];
  const ssize_t size = recv(socket_, buffer, sizeof buffer, MSG_DONTWAIT);
  if (size < 0 && errno == EAGAIN) return;
  if (size > 0) bytes_ += static_cast<size_t>(size);
  if (size > 0 && on_body_) Keep({buffer, static_cast<size_t>(size)});
  if (size <= 0 || bytes_ > kBytesMax) Close();
}

void ResponseDrain::Keep(std::string_view received) {
  response_.start += response_.decrypt ? response_.decrypt(received) : std::string(received);
  if (response_.start.size() >= kKeptBytesMax) DeliverBody();
}

void ResponseDrain::DeliverBody() {
  const BodyHandler handler = std::exchange(on_body_, nullptr);
  if (!handler) return;
  // The TLS session may still buffer the rest of the record that contained the status line.
  if (response_.decrypt) response_.start += response_.decrypt("");
  handler(StartOfBody(response_.start));
}

void ResponseDrain::Close() {
  if (socket_ < 0) return;
  limit_.Stop();
  poll_.Close();
  SendLastBytes(socket_, response_.close_notify);
  close(std::exchange(socket_, -1));
  DeliverBody();
  response_ = {};
}

}  // namespace muster::runtime
