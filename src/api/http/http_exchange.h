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
#include "src/api/http/exchange.h"
#include "src/runtime/loop/handle.h"

namespace muster::api {

// One HTTP request in libmicrohttpd. During MHD_run, the server calls Begin, Receive and Finish, in
// this order. A connection without an answer is suspended. The answer resumes it.
class HttpExchange : public Exchange, public std::enable_shared_from_this<HttpExchange> {
 public:
  // `kick` schedules an MHD_run. `limits` must outlive the connection.
  HttpExchange(uv_loop_t* loop, MHD_Connection* connection, std::string target,
               const Limits* limits, std::function<void()> kick);

  // ---- For the server ----
  // The header is complete. If it is wrong, answers 400 and closes the connection.
  MHD_Result Begin(std::string_view method, std::string_view version);
  // Takes a part of the body. MHD_NO closes the connection.
  MHD_Result Receive(const char* data, size_t size);
  // Makes the answer 429, because `limit` other requests are being answered.
  void Refuse(size_t limit);
  // The request is complete. Passes it to `handle` unless it has an answer already. Then sends the
  // answer or waits for it.
  MHD_Result Finish(const std::function<void(std::shared_ptr<Exchange>)>& handle);
  // The request has ended, or the connection is closed.
  void Detach();
  bool is_waiting() const { return connection_ != nullptr && dispatched_ && !has_answer(); }
  // Ends a stream, even while it waits for its source. Also if its client has gone.
  void EndStream();
  // For the server's stop: libmicrohttpd cannot stop while a connection is suspended.
  void Resume();

  // ---- Exchange ----
  const Request& request() const override { return request_; }
  void Warn(std::string warning) override { warning_ = std::move(warning); }
  void Answer(Reply reply) override;
  void AnswerStream(std::string content_type, std::shared_ptr<ByteSource> source) override;
  void Wake() override { Resume(); }
  bool HasVanished() const override;
  void OnDone(std::function<void()> done) override;

 private:
  bool has_answer() const { return reply_.has_value(); }
  std::string Header(const char* name) const;
  Caller FindCaller() const;
  MHD_Result Send();
  ssize_t ReadBody(char* to, size_t max);
  void Suspend();

  uv_loop_t* loop_;
  MHD_Connection* connection_;  // null after Detach
  int fd_ = -1;
  const Limits* limits_;
  std::function<void()> kick_;
  Request request_;
  size_t body_bytes_ = 0;  // received, including dropped bytes
  bool dispatched_ = false;
  bool suspended_ = false;
  bool stream_ended_ = false;
  bool close_after_ = false;
  std::string warning_;
  std::optional<Reply> reply_;
  std::shared_ptr<ByteSource> source_;
  // Tells at once when the client of a stream has gone. libmicrohttpd itself notices it only when
  // it sends something.
  runtime::Handle<uv_poll_t> hangup_;
  std::vector<std::function<void()>> on_done_;
};

}  // namespace muster::api
