#include "src/runtime/stream_table.h"

#include <netinet/tcp.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "src/base/address.h"
#include "src/base/status_macros.h"
#include "src/core/node.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/sockaddr.h"
#include "src/seal/stream_sealer.h"

namespace muster::runtime {

// The loop owns it from Make() to OnStreamClosed(). It is in the table only until Drop().
struct StreamTable::Stream {
  enum class Phase : uint8_t {
    kConnecting,
    kOpen,
    kClosing,  // closed by the host: flush, shut down, wait for the peer
    kDropped,  // not in the table; its handle is closing
  };
  uv_tcp_t handle;
  uv_connect_t connect;
  uv_shutdown_t shutdown;
  StreamTable* table;
  core::StreamId id;
  Phase phase = Phase::kConnecting;
  bool connected = false;
  bool input_ended = false;
  bool shut_down = false;
  bool has_sent = false;   // frames of the host
  bool is_silent = false;  // accepted, and no message came yet: the host does not know it
  bool awaits_drain = false;
  size_t carried_bytes = 0;
  Address peer;
  size_t queued_bytes = 0;   // with waiting_bytes
  size_t waiting_bytes = 0;  // frames in the sealer
  seal::StreamSealer sealer;

  Stream(StreamTable* owner, core::StreamId number, const seal::Credentials& credentials)
      : table(owner),
        id(number),
        sealer(number % 2 == 0 ? seal::StreamSealer::Side::kAccepter
                               : seal::StreamSealer::Side::kOpener,
               credentials) {}
  bool is_inbound() const { return id % 2 == 0; }
  uv_stream_t* stream() { return reinterpret_cast<uv_stream_t*>(&handle); }
};

struct StreamTable::Write {
  uv_write_t request;
  Stream* stream;
  std::string bytes;
};

namespace {

// Some tunnels drop large packets without a word. A path that takes our datagrams takes these.
void LimitSegments(int fd) {
  constexpr int kSegmentBytes = 1160;
  setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &kSegmentBytes, sizeof kSegmentBytes);
}

Address SourceOf(const Address& peer) {
  if (peer.is_v4()) return peer.WithPort(0);
  std::array<uint8_t, 16> network = peer.bytes();
  std::fill(network.begin() + 8, network.end(), uint8_t{0});
  return Address::V6(network, 0);
}

}  // namespace

core::StreamId SilentStreams::Add(core::StreamId stream, const Address& peer) {
  by_source_[SourceOf(peer)].push_back(stream);
  if (++size_ <= max_) return 0;
  // Among equals, the source with the oldest stream.
  const auto greediest = std::max_element(by_source_.begin(), by_source_.end(),
                                          [](const auto& left, const auto& right) {
                                            if (left.second.size() != right.second.size()) {
                                              return left.second.size() < right.second.size();
                                            }
                                            return left.second.front() > right.second.front();
                                          });
  const core::StreamId oldest = greediest->second.front();
  Remove(oldest, greediest->first);
  return oldest;
}

void SilentStreams::Remove(core::StreamId stream, const Address& peer) {
  const auto source = by_source_.find(SourceOf(peer));
  if (source == by_source_.end()) return;
  size_ -= std::erase(source->second, stream);
  if (source->second.empty()) by_source_.erase(source);
}

using core::StreamEnd;
using core::StreamId;

absl::Status StreamTable::Listen(uv_loop_t* loop, const Address& bind, const Limits& limits,
                                 Handler* handler, const seal::Credentials& credentials,
                                 int taken_over) {
  loop_ = loop;
  limits_ = limits;
  handler_ = handler;
  credentials_ = credentials;
  silent_ = SilentStreams(limits.silent_max);
  return Rebind(bind, taken_over);
}

absl::Status StreamTable::Rebind(const Address& bind, int taken_over) {
  bind_ = bind;
  listener_.Close();
  MUSTER_RETURN_IF_ERROR(listener_.Open(loop_, bind, taken_over,
                                        [this](int fd, const Address& peer) { Accept(fd, peer); }));
  LimitSegments(listener_.fd());
  return absl::OkStatus();
}

StreamTable::Stream* StreamTable::Find(StreamId id) {
  const auto it = streams_.find(id);
  return it == streams_.end() ? nullptr : it->second;
}

StreamTable::Stream* StreamTable::Make(StreamId id, Duration budget) {
  if (read_buffer_ == nullptr) read_buffer_ = std::make_unique<char[]>(kReadBytes);
  auto* stream = new Stream(this, id, credentials_);
  uv_tcp_init(loop_, &stream->handle);
  stream->handle.data = stream;
  ++handles_;
  if (stream->is_inbound()) ++inbound_;
  streams_.emplace(id, stream);
  deadlines_.Set(id, MonotonicNow() + budget);
  return stream;
}

void StreamTable::Accept(int fd, const Address& peer) {
  Stream* stream = Make(next_inbound_id_, limits_.inbound_budget);
  next_inbound_id_ += 2;
  const bool is_open = uv_tcp_open(&stream->handle, fd) == 0;
  if (!is_open) close(fd);
  if (!is_open || uv_read_start(stream->stream(), OnAllocate, OnRead) != 0) return Drop(stream);
  uv_tcp_nodelay(&stream->handle, 1);
  stream->peer = peer;
  stream->phase = Stream::Phase::kOpen;
  stream->connected = true;
  stream->is_silent = true;
  if (!SendOutput(stream)) {
    Drop(stream);
    return;
  }
  if (Stream* crowded_out = Find(silent_.Add(stream->id, stream->peer))) {
    End(crowded_out, StreamEnd::kSilent);
  }
}

void StreamTable::Open(StreamId id, const Address& to, Duration budget) {
  Stream* stream = Make(id, budget);
  stream->peer = to;
  if (Connect(stream) != 0) Fail(stream, StreamEnd::kUnreachable);
}

int StreamTable::Connect(Stream* stream) {
  if (!CanReach(bind_, stream->peer)) return UV_EADDRNOTAVAIL;
  const bool ipv6 = !stream->peer.is_v4();
  int fd =
      source_.is_set() && CanReach(source_, stream->peer) ? OpenClientSocket(source_, ipv6) : -1;
  if (fd < 0) fd = OpenClientSocket(bind_, ipv6);
  if (fd < 0) return fd;
  LimitSegments(fd);
  if (const int error = uv_tcp_open(&stream->handle, fd); error != 0) {
    close(fd);
    return error;
  }
  stream->connect.data = stream;
  const sockaddr_storage remote = ToSockaddr(stream->peer, ipv6);
  return uv_tcp_connect(&stream->connect, &stream->handle,
                        reinterpret_cast<const sockaddr*>(&remote), OnConnected);
}

void StreamTable::OnConnected(uv_connect_t* request, int status) {
  auto* stream = static_cast<Stream*>(request->data);
  if (stream->phase == Stream::Phase::kDropped) return;
  StreamTable* self = stream->table;
  if (status != 0) {
    self->End(stream, status == UV_ECONNREFUSED ? StreamEnd::kRefused : StreamEnd::kUnreachable);
    return;
  }
  stream->connected = true;
  uv_tcp_nodelay(&stream->handle, 1);
  uv_read_start(stream->stream(), OnAllocate, OnRead);
  if (!self->SendOutput(stream)) {
    self->End(stream, StreamEnd::kBroken);
    return;
  }
  if (stream->phase == Stream::Phase::kClosing) return;  // its frames wait for the peer's hello
  stream->phase = Stream::Phase::kOpen;
  self->handler_->OnStreamOpened(stream->id, stream->peer, HostId());
}

void StreamTable::Drop(Stream* stream) {
  if (stream->phase == Stream::Phase::kDropped) return;
  stream->phase = Stream::Phase::kDropped;
  stream->queued_bytes -= stream->waiting_bytes;
  queued_bytes_ -= stream->waiting_bytes;
  stream->waiting_bytes = 0;
  streams_.erase(stream->id);
  deadlines_.Clear(stream->id);
  if (stream->is_silent) {
    silent_.Remove(stream->id, stream->peer);
    // A reset leaves nothing of the connection in the kernel.
    if (uv_tcp_close_reset(&stream->handle, OnStreamClosed) == 0) return;
  }
  uv_close(reinterpret_cast<uv_handle_t*>(&stream->handle), OnStreamClosed);
}

void StreamTable::End(Stream* stream, StreamEnd end) {
  const bool by_host = stream->phase == Stream::Phase::kClosing;
  const StreamId id = stream->id;
  Drop(stream);
  if (!by_host) handler_->OnStreamEnded(id, end);
}

void StreamTable::Fail(Stream* stream, StreamEnd end) {
  failed_.push_back({stream->id, end});
  Drop(stream);
}

bool StreamTable::TakeFailed(StreamId* stream, StreamEnd* end) {
  if (failed_.empty()) return false;
  *stream = failed_.front().stream;
  *end = failed_.front().end;
  failed_.erase(failed_.begin());
  return true;
}

void StreamTable::HandleDeadlines(TimePoint now) {
  StreamId id = 0;
  while (deadlines_.PopDue(now, &id)) {
    if (Stream* stream = Find(id)) {
      End(stream, stream->is_silent ? StreamEnd::kSilent : StreamEnd::kTimedOut);
    }
  }
}

void StreamTable::OnStreamClosed(uv_handle_t* handle) {
  const std::unique_ptr<Stream> stream(static_cast<Stream*>(handle->data));
  StreamTable* self = stream->table;
  if (stream->is_inbound()) --self->inbound_;
  if (self->streams_.empty()) self->read_buffer_.reset();
  self->LimitAccepting();
  if (--self->handles_ == 0 && self->closed_) std::exchange(self->closed_, nullptr)();
}

void StreamTable::LimitAccepting() {
  listener_.SetPaused(inbound_ - silent_.size() >= limits_.inbound_max);
}

void StreamTable::Close(std::function<void()> closed) {
  listener_.Close();
  if (handles_ == 0) return closed();
  closed_ = std::move(closed);
  while (!streams_.empty()) Drop(streams_.begin()->second);
}

void StreamTable::Send(StreamId id, std::string_view bytes) {
  Stream* stream = Find(id);
  if (stream == nullptr || stream->phase == Stream::Phase::kClosing) return;
  if (stream->queued_bytes + bytes.size() > limits_.queued_bytes_max ||
      queued_bytes_ + bytes.size() > limits_.queued_bytes_total_max) {
    Fail(stream, StreamEnd::kBroken);
    return;
  }
  stream->has_sent = true;
  stream->sealer.Write(bytes);
  if (!SendOutput(stream)) Fail(stream, StreamEnd::kBroken);
}

bool StreamTable::SendOutput(Stream* stream) {
  const size_t waiting = stream->sealer.waiting_bytes();
  stream->queued_bytes += waiting - stream->waiting_bytes;
  queued_bytes_ += waiting - stream->waiting_bytes;
  stream->waiting_bytes = waiting;
  if (!stream->connected) return true;
  const std::string output = stream->sealer.TakeOutput();
  if (!output.empty() && !WriteBytes(stream, output)) return false;
  return waiting > 0 || !std::exchange(stream->awaits_drain, false) || Enqueue(stream, "");
}

void StreamTable::AwaitDrain(StreamId id) {
  Stream* stream = Find(id);
  if (stream == nullptr || stream->phase == Stream::Phase::kClosing) return;
  stream->awaits_drain = true;
  if (!SendOutput(stream)) Fail(stream, StreamEnd::kBroken);
}

void StreamTable::NoteProgress(Stream* stream, size_t bytes) {
  const size_t renewals = stream->carried_bytes / kProgressBytes;
  stream->carried_bytes += bytes;
  if (stream->carried_bytes / kProgressBytes == renewals || renewals >= kRenewalsMax) return;
  if (stream->phase != Stream::Phase::kOpen) return;
  deadlines_.Set(stream->id,
                 std::max(deadlines_.at(stream->id), MonotonicNow() + limits_.inbound_budget));
}

bool StreamTable::WriteBytes(Stream* stream, std::string_view bytes) {
  const uv_buf_t all =
      uv_buf_init(const_cast<char*>(bytes.data()), static_cast<unsigned>(bytes.size()));
  const int written = uv_try_write(stream->stream(), &all, 1);
  if (written < 0 && written != UV_EAGAIN) return false;
  if (written > 0) {
    counters_.bytes_out += static_cast<uint64_t>(written);
    NoteProgress(stream, static_cast<size_t>(written));
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return bytes.empty() || Enqueue(stream, bytes);
}

bool StreamTable::Enqueue(Stream* stream, std::string_view bytes) {
  auto write = std::make_unique<Write>();
  write->stream = stream;
  write->bytes = bytes;
  write->request.data = write.get();
  const uv_buf_t rest =
      uv_buf_init(write->bytes.data(), static_cast<unsigned>(write->bytes.size()));
  if (uv_write(&write->request, stream->stream(), &rest, 1, OnWritten) != 0) return false;
  stream->queued_bytes += bytes.size();
  queued_bytes_ += bytes.size();
  write.release();
  return true;
}

void StreamTable::OnWritten(uv_write_t* request, int status) {
  const std::unique_ptr<Write> write(static_cast<Write*>(request->data));
  Stream* stream = write->stream;
  StreamTable* self = stream->table;
  stream->queued_bytes -= write->bytes.size();
  self->queued_bytes_ -= write->bytes.size();
  if (status == 0) {
    self->counters_.bytes_out += write->bytes.size();
    self->NoteProgress(stream, write->bytes.size());
    if (write->bytes.empty() && stream->phase == Stream::Phase::kOpen)
      self->handler_->OnStreamDrained(stream->id);
  } else if (stream->phase != Stream::Phase::kDropped) {
    self->End(stream, StreamEnd::kBroken);
  }
}

void StreamTable::CloseAfterFlush(StreamId id) {
  Stream* stream = Find(id);
  if (stream == nullptr || stream->phase == Stream::Phase::kClosing) return;
  stream->sealer.Finish();
  if (!SendOutput(stream) || !stream->has_sent) {
    // There is nothing to flush, and the peer may never close its side.
    Drop(stream);
    return;
  }
  BeginClosing(stream);
}

void StreamTable::BeginClosing(Stream* stream) {
  stream->phase = Stream::Phase::kClosing;
  deadlines_.Set(stream->id, std::min(deadlines_.at(stream->id), MonotonicNow() + kLinger));
  if (stream->connected && !stream->sealer.awaits_hello()) Shutdown(stream);
}

// libuv sends the end of the stream after all queued writes.
void StreamTable::Shutdown(Stream* stream) {
  stream->shutdown.data = stream;
  if (uv_shutdown(&stream->shutdown, stream->stream(), OnShutdown) != 0) Drop(stream);
}

void StreamTable::OnShutdown(uv_shutdown_t* request, int status) {
  auto* stream = static_cast<Stream*>(request->data);
  if (stream->phase == Stream::Phase::kDropped) return;
  stream->shut_down = true;
  if (status != 0 || stream->input_ended) stream->table->Drop(stream);
}

void StreamTable::OnAllocate(uv_handle_t* handle, size_t, uv_buf_t* buffer) {
  auto* stream = static_cast<Stream*>(handle->data);
  *buffer = uv_buf_init(stream->table->read_buffer_.get(), kReadBytes);
}

void StreamTable::OnRead(uv_stream_t* handle, ssize_t size, const uv_buf_t* buffer) {
  auto* stream = static_cast<Stream*>(handle->data);
  if (size == 0 || stream->phase == Stream::Phase::kDropped) return;
  if (size < 0) {
    stream->table->HandleEndOfInput(stream, size);
    return;
  }
  stream->table->counters_.bytes_in += static_cast<uint64_t>(size);
  stream->table->NoteProgress(stream, static_cast<size_t>(size));
  // After the host has closed the stream, read further input and drop it. Closing a socket with
  // unread bytes would reset the connection, and the peer could lose our last frame.
  if (stream->phase == Stream::Phase::kOpen || stream->sealer.awaits_hello()) {
    stream->table->HandleBytes(stream, std::string_view(buffer->base, static_cast<size_t>(size)));
  }
}

void StreamTable::HandleBytes(Stream* stream, std::string_view bytes) {
  using Result = seal::StreamSealer::Result;
  stream->sealer.Append(bytes);
  while (stream->phase == Stream::Phase::kOpen || stream->sealer.awaits_hello()) {
    std::string_view body;
    switch (stream->sealer.Next(&body)) {
      case Result::kNeedMore:
        return;
      case Result::kAgreed:
        if (!SendOutput(stream)) {
          End(stream, StreamEnd::kBroken);
          return;
        }
        if (stream->phase == Stream::Phase::kClosing) Shutdown(stream);
        break;
      case Result::kFrame:
        handler_->OnValidFrame(stream->peer, stream->sealer.their_key());
        if (stream->is_silent) {
          stream->is_silent = false;
          silent_.Remove(stream->id, stream->peer);
          LimitAccepting();
          handler_->OnStreamOpened(stream->id, stream->peer, stream->sealer.opener());
          if (stream->phase != Stream::Phase::kOpen) return;
        }
        handler_->OnStreamMessage(stream->id, body);
        break;
      case Result::kJunk:
        End(stream, StreamEnd::kJunk);
        return;
      case Result::kKeyGone:
        End(stream, StreamEnd::kBroken);
        return;
      case Result::kNewer:
        End(stream, StreamEnd::kNewer);
        return;
      case Result::kWrongKey:
        Refuse(stream);
        return;
    }
  }
}

void StreamTable::Refuse(Stream* stream) {
  const bool by_host = stream->phase == Stream::Phase::kClosing;
  const StreamId id = stream->id;
  const Address peer = stream->peer;
  const seal::KeyId theirs = stream->sealer.their_key();
  if (stream->is_inbound()) {
    BeginClosing(stream);  // the peer needs our hello to know why, and a reset could destroy it
  } else {
    Drop(stream);
  }
  if (!by_host) handler_->OnWrongKey(id, peer, theirs);
}

void StreamTable::HandleEndOfInput(Stream* stream, ssize_t error) {
  if (error != UV_EOF) {
    End(stream, StreamEnd::kBroken);
    return;
  }
  stream->input_ended = true;
  if (stream->phase == Stream::Phase::kClosing) {
    if (stream->shut_down || stream->sealer.awaits_hello()) Drop(stream);
    return;
  }
  const StreamEnd cut_off = stream->sealer.is_sealed() ? StreamEnd::kBroken : StreamEnd::kJunk;
  End(stream, stream->sealer.IsWhole() ? StreamEnd::kClosed : cut_off);
}

}  // namespace muster::runtime
