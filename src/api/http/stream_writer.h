#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::api {

class StreamWriter;

// Schedules and batches the socket writes of one listener's streaming responses, because a system
// call costs far more than producing an event. A stream writes in the next event loop iteration, so
// one write carries all events of an iteration. All streams share one buffer, and together write
// for about Limits::slice per iteration at most.
//
// Under load, time is also divided into rounds, and each stream flushes only once per round. A
// round lasts Limits::round_per_stream times the number of streams that have written in it, so
// batches grow with the number of busy streams. A stream's first flush in a round is not delayed.
class WriteQueue {
 public:
  // `limits` must outlive the queue.
  WriteQueue(uv_loop_t* loop, const Limits* limits);
  // Closes the libuv handles. All writers of this queue must have been destroyed.
  void Close();
  // Returns the number of system calls that have sent data.
  size_t writes() const { return writes_; }

 private:
  friend class StreamWriter;
  void Run();
  void EndRound();

  uv_loop_t* loop_;
  const Limits* limits_;
  runtime::Handle<uv_idle_t> next_turn_;
  std::list<StreamWriter*> ready_;
  // The writers that have new data, but have already flushed in the current batching interval
  // (round). They move to `ready_` when that interval ends.
  std::list<StreamWriter*> resting_;
  std::list<StreamWriter*> others_;
  uint64_t round_ = 1;
  // The number of streams that have flushed in the current batching interval (round).
  int64_t written_ = 0;
  // The event loop's time at the first flush of the current batching interval (round).
  uint64_t began_ms_ = 0;
  runtime::Timer round_end_;
  std::vector<char> buffer_;  // shared by all writers; empty until the first write
  size_t writes_ = 0;
};

// Writes the body of a streaming response directly to its socket. Going through libmicrohttpd would
// cost several system calls per event, and a scan of all suspended connections. The caller must
// keep the connection suspended in libmicrohttpd, and the WriteQueue must outlive the writer.
class StreamWriter {
 public:
  struct Socket {
    int fd = -1;
    void* tls_session = nullptr;  // a gnutls_session_t, or null
    bool is_chunked = true;       // use chunked transfer encoding; false for HTTP/1.0
  };

  // `ended` is called once, when the stream ends, and must not destroy the writer. Its argument is
  // true if all data was sent, and false if the client disconnected or read nothing for
  // Limits::idle_timeout.
  StreamWriter(WriteQueue* queue, const Socket& socket, std::shared_ptr<ByteSource> source,
               std::function<void(bool is_whole)> ended);
  ~StreamWriter();
  StreamWriter(const StreamWriter&) = delete;
  StreamWriter& operator=(const StreamWriter&) = delete;

  // Schedules a write. Call this when the ByteSource has more data or has finished.
  void Wake();
  // Ends the stream as soon as the source's pending data has been sent.
  void Finish();

 private:
  friend class WriteQueue;
  void MoveTo(std::list<StreamWriter*>* list);
  void SetReady(bool is_ready) { MoveTo(is_ready ? &queue_->ready_ : &queue_->others_); }
  void Write();
  // Reads the next HTTP chunk from the source. The result points into the queue's shared buffer.
  std::string_view ReadChunk();
  // Returns the bytes that the socket did not accept, or nullopt if the connection is broken.
  std::optional<std::string_view> Send(std::string_view bytes);
  void Watch(int events);
  void End(bool is_whole);

  WriteQueue* queue_;
  std::list<StreamWriter*>* list_;  // the list in `queue_` that contains this writer
  std::list<StreamWriter*>::iterator position_;
  // The last batching interval (WriteQueue::round_) in which this writer sent all its data. Further
  // data waits until that interval has ended.
  uint64_t round_ = 0;
  const Socket socket_;
  std::shared_ptr<ByteSource> source_;
  std::function<void(bool)> ended_;  // the completion callback; null once it has been called
  std::string unsent_;               // the part of a chunk that the socket did not accept
  runtime::Handle<uv_poll_t> poll_;
  runtime::Timer stall_;     // the idle timeout; runs while the socket's send buffer is full
  bool is_drained_ = false;  // the last ReadChunk() took all data that `source_` had
  bool is_finishing_ = false;
};

}  // namespace muster::api
