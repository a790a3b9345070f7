#pragma once

#include <microhttpd.h>
#include <uv.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/http/api_limits.h"
#include "src/api/http/connections.h"
#include "src/api/http/exchange.h"
#include "src/api/http/stream_writer.h"
#include "src/runtime/loop/handle.h"

namespace muster::api {

// Finds out who has connected.
Peer FindPeer(MHD_Connection* connection);

// The memory of one connection in libmicrohttpd, for the header and the buffers. libmicrohttpd
// touches all of it, also for an idle connection.
inline size_t ConnectionBytes(const Limits& limits) { return 2 * limits.header_bytes_max; }

// Keeps libmicrohttpd from parsing cookies, which Muster never reads. Call it after the first line
// of a request, with libmicrohttpd's own pointer to the target.
void HideCookies(MHD_Connection* connection, const char* target);

// One HTTP request in libmicrohttpd. During MHD_run, the server calls Begin, Receive and Finish, in
// this order. A connection without an answer is suspended. The answer resumes it.
class HttpExchange : public Exchange, public std::enable_shared_from_this<HttpExchange> {
 public:
  // `kick` schedules an MHD_run. `limits` and `writes` must outlive the connection.
  HttpExchange(uv_loop_t* loop, MHD_Connection* connection, const Peer& peer, std::string target,
               const Limits* limits, WriteQueue* writes, std::function<void()> kick);

  // ---- For the server ----
  // The header is complete. If it is wrong, answers 400 and closes the connection.
  MHD_Result Begin(std::string_view method, std::string_view version, Dialect dialect);
  // Whether this further part makes the body larger than that of other requests may be.
  bool Outgrows(size_t size) const {
    return !is_large_ && !has_answer() && body_bytes_ + size > limits_->body_bytes_max;
  }
  void AllowLargeBody() { is_large_ = true; }
  bool has_large_body() const { return is_large_ && !has_answer(); }
  // Takes a part of the body. MHD_NO closes the connection.
  MHD_Result Receive(const char* data, size_t size);
  // Makes this the answer, and the last one of the connection.
  void Refuse(Reply reply);
  void CloseAfterAnswer() { close_after_ = true; }
  // The request is complete. Passes it to `handle` unless it has an answer already. Then sends the
  // answer or waits for it.
  MHD_Result Finish(const std::function<void(std::shared_ptr<Exchange>)>& handle, bool is_long);
  // The request has ended, or the connection is closed.
  void Detach();
  bool is_waiting() const { return connection_ != nullptr && is_complete_ && !has_answer(); }
  bool has_answer() const { return reply_.has_value(); }
  bool has_error() const { return has_answer() && reply_->status >= 400; }
  // Ends a stream, even while it waits for its source.
  void EndStream();
  // The request is complete, but its turn has not come. Resume ends the wait.
  void Postpone();
  void Resume();
  // Closes the connection without a further byte. libmicrohttpd cannot stop while a connection is
  // suspended.
  void Abandon();
  // `hangup` runs if a long request is waiting, and its client closes at least its own side.
  void OnHangup(std::function<void()> hangup) { on_hangup_ = std::move(hangup); }

  // ---- Exchange ----
  const Request& request() const override { return request_; }
  bool is_long() const override { return is_long_; }
  void Warn(std::string warning) override { warning_ = std::move(warning); }
  void WarnOfFilter(std::string warning) override { filter_warning_ = std::move(warning); }
  void Answer(Reply reply) override;
  void AnswerStream(std::string content_type, std::shared_ptr<ByteSource> source) override;
  void Wake() override;
  bool HasVanished() override;
  void OnDone(std::function<void()> done) override;

 private:
  std::string Header(const char* name) const;
  MHD_Result RefuseAtOnce(const Reply& reply);
  // Returns a response with the body or stream but no header fields, or null if memory is short.
  MHD_Response* NewResponse();
  MHD_Result Send();
  ssize_t ReadBody(char* to, size_t max);
  ssize_t HandToWriter();
  void Suspend();
  void WatchForHangup();

  uv_loop_t* loop_;
  MHD_Connection* connection_;  // null after Detach
  int fd_ = -1;
  const Limits* limits_;
  WriteQueue* writes_;
  std::function<void()> kick_;
  Request request_;
  size_t body_bytes_ = 0;  // received, including dropped bytes
  bool is_long_ = false;
  int calls_ = 0;  // of Finish
  bool is_large_ = false;
  bool is_chunked_ = true;
  bool is_complete_ = false;
  bool is_abandoned_ = false;
  bool dispatched_ = false;
  bool suspended_ = false;
  bool stream_ended_ = false;
  bool close_after_ = false;
  std::string warning_;
  std::string filter_warning_;
  std::optional<Reply> reply_;
  std::shared_ptr<ByteSource> source_;
  std::optional<StreamWriter> writer_;  // of `source_`, once the header is sent
  // Tells when the client of a long request has gone. libmicrohttpd itself notices it only when it
  // sends something.
  runtime::Handle<uv_poll_t> hangup_;
  std::function<void()> on_hangup_;
  std::vector<std::function<void()>> on_done_;
};

}  // namespace muster::api
