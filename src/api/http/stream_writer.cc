#include "src/api/http/stream_writer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "src/api/access/certificate.h"
#include "src/base/time.h"
#include "src/runtime/loop/clock.h"

namespace muster::api {
namespace {

// The size of one write, and the most that is buffered for a client that does not read.
constexpr size_t kChunkBytes = 16 * 1024;
// Room for the size of a chunk in hexadecimal digits, with CR LF.
constexpr size_t kChunkHeadBytes = 8;
constexpr std::string_view kChunkEnd = "\r\n";

}  // namespace

WriteQueue::WriteQueue(uv_loop_t* loop, const Limits* limits)
    : loop_(loop), limits_(limits), round_end_(loop) {}

void WriteQueue::Close() {
  next_turn_.Close();
  round_end_.Close();
}

void WriteQueue::Run() {
  buffer_.resize(kChunkHeadBytes + kChunkBytes + kChunkEnd.size());
  const TimePoint until = runtime::MonotonicNow() + limits_->slice;
  while (!ready_.empty()) {
    ready_.front()->Write();
    if (runtime::MonotonicNow() >= until) break;
  }
  if (ready_.empty()) uv_idle_stop(next_turn_.get());
  const int64_t rest_ms = written_ * limits_->round_per_stream.micros() / 1000;
  if (rest_ms == 0) return EndRound();
  const auto end_ms = began_ms_ + static_cast<uint64_t>(rest_ms);
  round_end_.Start(end_ms - std::min(end_ms, uv_now(loop_)), [this] { EndRound(); });
}

void WriteQueue::EndRound() {
  ++round_;
  written_ = 0;
  while (!resting_.empty()) resting_.front()->SetReady(true);
}

StreamWriter::StreamWriter(WriteQueue* queue, const Socket& socket,
                           std::shared_ptr<ByteSource> source, std::function<void(bool)> ended)
    : queue_(queue),
      list_(&queue->others_),
      position_(list_->insert(list_->end(), this)),
      socket_(socket),
      source_(std::move(source)),
      ended_(std::move(ended)),
      stall_(queue->loop_) {
  // libmicrohttpd corks the socket to delay the header until the first chunk, so undo that. On a
  // unix socket, both calls fail harmlessly.
  const int off = 0, on = 1;
  setsockopt(socket_.fd, IPPROTO_TCP, TCP_CORK, &off, sizeof(off));
  setsockopt(socket_.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (poll_.Open(this, uv_poll_init, queue_->loop_, socket_.fd) == 0) Watch(UV_DISCONNECT);
  SetReady(true);
}

StreamWriter::~StreamWriter() { list_->erase(position_); }

void StreamWriter::Wake() {
  is_drained_ = false;
  if (!ended_ || !unsent_.empty() || list_ == &queue_->ready_) return;
  MoveTo(round_ == queue_->round_ && !is_finishing_ ? &queue_->resting_ : &queue_->ready_);
}

void StreamWriter::Finish() {
  is_finishing_ = true;
  Wake();
}

void StreamWriter::MoveTo(std::list<StreamWriter*>* list) {
  if (list == list_) return;
  list->splice(list->end(), *std::exchange(list_, list), position_);
  if (list != &queue_->ready_ || list->size() > 1) return;
  if (!queue_->next_turn_.is_open()) queue_->next_turn_.Open(queue_, uv_idle_init, queue_->loop_);
  uv_idle_start(queue_->next_turn_.get(),
                [](uv_idle_t* idle) { static_cast<WriteQueue*>(idle->data)->Run(); });
}

void StreamWriter::Write() {
  SetReady(false);
  const bool was_full = !unsent_.empty();
  const std::string_view bytes = was_full ? unsent_ : ReadChunk();
  const std::optional<std::string_view> rest = Send(bytes);
  // Without the poll handle, nothing would report that the socket is writable again.
  if (!rest || (!rest->empty() && !poll_.is_open())) return End(false);
  if (!rest->empty()) {
    if (!was_full || rest->size() < bytes.size()) {
      stall_.Start(static_cast<uint64_t>(queue_->limits_->idle_timeout.millis_ceil()),
                   [this] { End(false); });
    }
    unsent_ = std::string(*rest);
    SetReady(false);
    return Watch(is_finishing_ ? UV_WRITABLE : UV_DISCONNECT | UV_WRITABLE);
  }
  if (was_full) {
    std::string().swap(unsent_);
    stall_.Stop();
  }
  if (!is_drained_) return SetReady(true);
  if (is_finishing_ || source_->finished()) return End(true);
  if (bytes.empty() || std::exchange(round_, queue_->round_) == queue_->round_) return;
  if (++queue_->written_ == 1) queue_->began_ms_ = uv_now(queue_->loop_);
}

std::string_view StreamWriter::ReadChunk() {
  char* begin = queue_->buffer_.data() + kChunkHeadBytes;
  const size_t size = source_->Read(begin, kChunkBytes);
  is_drained_ = size < kChunkBytes;
  if (size == 0 || !socket_.is_chunked) return {begin, size};
  const char* const end = begin + size + kChunkEnd.copy(begin + size, kChunkEnd.size());
  *--begin = '\n';
  *--begin = '\r';
  for (size_t digits = size; digits > 0; digits /= 16) *--begin = "0123456789ABCDEF"[digits % 16];
  return {begin, static_cast<size_t>(end - begin)};
}

std::optional<std::string_view> StreamWriter::Send(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent =
        socket_.tls_session != nullptr
            ? SendOverTls(socket_.tls_session, bytes)
            : send(socket_.fd, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR || errno == ENOBUFS)) break;
    if (sent <= 0) return std::nullopt;
    ++queue_->writes_;
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return bytes;
}

void StreamWriter::Watch(int events) {
  uv_poll_start(poll_.get(), events, [](uv_poll_t* poll, int status, int seen) {
    auto* const self = static_cast<StreamWriter*>(poll->data);
    if (status < 0) return self->End(false);
    if ((seen & UV_DISCONNECT) != 0) {
      // A client that has closed only its sending side still gets the data that is available now.
      uv_poll_stop(poll);
      self->is_finishing_ = true;
    } else {
      self->Watch(UV_DISCONNECT);
    }
    self->SetReady(true);
  });
}

void StreamWriter::End(bool is_whole) {
  SetReady(false);
  poll_.Close();
  stall_.Stop();
  std::exchange(ended_, nullptr)(is_whole);
}

}  // namespace muster::api
