#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/deadline_heap.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/node.h"
#include "src/runtime/tcp_listener.h"
#include "src/seal/cluster_key.h"

namespace muster::runtime {

// The accepted streams whose peers have not sent a message yet. If there are too many, the source
// with the most of them loses its oldest one. So a source can only crowd out itself, and a source
// without such a stream always gets a place. A source is an IPv4 address or an IPv6 /64.
//
// The rate of new connections has no limit. To refuse one at once would save only a third of its
// cost, and would lock out members that share their address with the flooder.
class SilentStreams {
 public:
  explicit SilentStreams(size_t max) : max_(max) {}

  // Ids must rise. If there is no room, removes and returns the stream that has to go; otherwise 0.
  core::StreamId Add(core::StreamId stream, const Address& peer);
  // The stream's peer sent a message, or the stream ended. Does nothing if it is not held.
  void Remove(core::StreamId stream, const Address& peer);
  size_t size() const { return size_; }

 private:
  size_t max_;
  size_t size_ = 0;
  std::map<Address, std::vector<core::StreamId>> by_source_;  // oldest first, never empty
};

// All TCP streams of one agent: the listener, accepted streams and opened ones. It seals output and
// queues it, cuts input into frames, and ends every stream when its budget is spent. Use one
// thread.
//
// The handler learns of an accepted stream with its first message. Before that, the stream may have
// to make room (SilentStreams). If `inbound_max` others are open, further connections wait in
// the listener's backlog. So a flood of connections takes no memory here.
class StreamTable {
 public:
  struct Limits {
    size_t inbound_max = 128;  // accepted streams, without silent ones
    size_t silent_max = 128;
    Duration inbound_budget = Duration::Seconds(8);
    // Bytes that wait to be sent, on one stream and on all together. A stream that exceeds either
    // limit is broken.
    size_t queued_bytes_max = size_t{16} << 20;
    size_t queued_bytes_total_max = size_t{64} << 20;
  };
  struct Counters {
    uint64_t bytes_in = 0;
    uint64_t bytes_out = 0;
  };
  // Time for a stream that the host closed to send its last bytes and to see the other side close.
  // Its budget may end earlier.
  static constexpr Duration kLinger = Duration::Seconds(2);
  // libuv reads up to 32 times in a row, and a turn of the loop must not take much more than a
  // frame.
  static constexpr size_t kReadBytes = size_t{2} * 1024;
  // A stream that has carried so many bytes gets a new budget, up to 4 GiB in all.
  static constexpr size_t kProgressBytes = size_t{256} * 1024;
  static constexpr size_t kRenewalsMax = 16'384;

  // Called only from the loop, and never inside a method of StreamTable except HandleDeadlines.
  class Handler {
   public:
    virtual ~Handler() = default;
    // An accepted stream (even id) has its first message, or the connection of Open() succeeded.
    // `opener`: the host that has proved to be the peer; zero if there is no proof.
    virtual void OnStreamOpened(core::StreamId stream, const Address& peer,
                                const HostId& opener) = 0;
    virtual void OnStreamMessage(core::StreamId stream, std::string_view body) = 0;
    // Precedes each message. `theirs`: the key that the peer sends datagrams with; 0: it has none.
    virtual void OnValidFrame(const Address& /*peer*/, seal::KeyId /*theirs*/) {}
    virtual void OnStreamDrained(core::StreamId /*stream*/) {}  // after AwaitDrain()
    // Also called for accepted streams that never had a message. Not called for streams closed
    // with CloseAfterFlush().
    virtual void OnStreamEnded(core::StreamId stream, core::StreamEnd end) = 0;
    // The same for StreamEnd::kWrongKey. `theirs`: the key of the peer; 0: it is not sealed.
    virtual void OnWrongKey(core::StreamId stream, const Address& peer, seal::KeyId theirs) = 0;
  };

  // `handler`, `loop` and what `credentials` names must outlive the table. If `bind` has a specific
  // IP, connections are made from it, so that peers can tell apart several agents on one host.
  // `taken_over`, if not -1, is a socket that is already bound to `bind`.
  absl::Status Listen(uv_loop_t* loop, const Address& bind, const Limits& limits, Handler* handler,
                      const seal::Credentials& credentials = {}, int taken_over = -1);
  // Listens at `bind` instead. Open streams go on.
  absl::Status Rebind(const Address& bind, int taken_over = -1);

  // Connections are made from this IP, if the kernel allows it. Unset: the kernel chooses.
  void set_source(const Address& source) { source_ = source; }

  // The three stream actions of the core. They do not report failures: call TakeFailed().
  void Open(core::StreamId stream, const Address& to, Duration budget);
  void Send(core::StreamId stream, std::string_view bytes);
  void CloseAfterFlush(core::StreamId stream);
  // Tells the handler when the kernel has taken all that was sent so far.
  void AwaitDrain(core::StreamId stream);
  // Takes a stream that ended inside one of the calls above, in order. False if there is none.
  bool TakeFailed(core::StreamId* stream, core::StreamEnd* end);

  TimePoint next_deadline() const { return deadlines_.next(); }
  void HandleDeadlines(TimePoint now);

  // `closed` runs on the loop when all streams are closed; at once if there are none.
  void Close(std::function<void()> closed);

  const Counters& counters() const { return counters_; }
  int listener_fd() const { return listener_.fd(); }
  size_t size() const { return streams_.size(); }
  size_t inbound() const { return inbound_; }
  size_t queued_bytes() const { return queued_bytes_; }

 private:
  struct Stream;
  struct Write;
  static void OnConnected(uv_connect_t* request, int status);
  static void OnAllocate(uv_handle_t* handle, size_t suggested, uv_buf_t* buffer);
  static void OnRead(uv_stream_t* handle, ssize_t size, const uv_buf_t* buffer);
  static void OnWritten(uv_write_t* request, int status);
  static void OnShutdown(uv_shutdown_t* request, int status);
  static void OnStreamClosed(uv_handle_t* handle);

  Stream* Find(core::StreamId id);
  Stream* Make(core::StreamId id, Duration budget);
  int Connect(Stream* stream);
  void Accept(int fd, const Address& peer);
  // Call it when the number of accepted streams that have spoken changes.
  void LimitAccepting();
  void HandleBytes(Stream* stream, std::string_view bytes);
  void HandleEndOfInput(Stream* stream, ssize_t error);
  // Sends what the sealer has ready. False if the stream is broken.
  bool SendOutput(Stream* stream);
  bool WriteBytes(Stream* stream, std::string_view bytes);
  // Empty bytes mark the place where the stream is drained.
  bool Enqueue(Stream* stream, std::string_view bytes);
  void NoteProgress(Stream* stream, size_t bytes);
  void BeginClosing(Stream* stream);
  void Shutdown(Stream* stream);
  void Refuse(Stream* stream);
  // Removes the stream from the table and closes its socket. Does not call the handler.
  void Drop(Stream* stream);
  // Calls Drop(), then the handler, unless the host had closed the stream.
  void End(Stream* stream, core::StreamEnd end);
  void Fail(Stream* stream, core::StreamEnd end);

  uv_loop_t* loop_ = nullptr;
  Handler* handler_ = nullptr;
  Limits limits_;
  seal::Credentials credentials_;
  Address bind_;
  Address source_;
  TcpListener listener_;
  std::function<void()> closed_;  // set by Close()
  int handles_ = 0;               // of streams, also those that are closing
  core::StreamId next_inbound_id_ = 2;
  size_t inbound_ = 0;  // handles of accepted streams, also those that are closing
  SilentStreams silent_{0};
  size_t queued_bytes_ = 0;
  std::map<core::StreamId, Stream*> streams_;
  DeadlineHeap<core::StreamId> deadlines_;
  struct Failure {
    core::StreamId stream;
    core::StreamEnd end;
  };
  std::vector<Failure> failed_;
  // One buffer for all reads, allocated only while there are streams.
  std::unique_ptr<char[]> read_buffer_;
  Counters counters_;
};

}  // namespace muster::runtime
