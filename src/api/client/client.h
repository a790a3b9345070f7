#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"

namespace muster::api {

// An HTTP answer. `body` is JSON, except for GET /metrics.
struct Response {
  int status = 0;
  std::string body;
  std::string etag;
  std::string warning = {};  // the header Muster-Warning
};

// The API of one agent.
struct ClientTarget {
  std::string url;                                           // as the user gave it
  std::string socket_path;                                   // empty: TCP
  std::string base;                                          // the URL before the path
  std::string token;                                         // can be empty
  std::string last_event_id;                                 // can be empty
  std::function<void(std::string_view warning)> on_warning;  // can be null
  bool retries = false;
};

class Transfer;

// A blocking client for the API of one agent, over a unix socket or TCP. One thread at a time.
class Client {
 public:
  // `url` is "unix:PATH", "http://HOST:PORT" or "https://HOST:PORT"; otherwise kInvalidArgument.
  // Does not connect yet. The variable SSL_CERT_FILE names a file with trusted authorities.
  static absl::StatusOr<Client> Create(std::string_view url);

  // A second client for the same agent. `on_line` of Stream() can use it.
  Client Another() const { return Client(target_); }

  // Sent as "Authorization: Bearer ...".
  void set_token(std::string token) { target_.token = std::move(token); }
  // Gets Response::warning of each answer, also an empty one, and for a stream before its first
  // line. Another() and AsyncClient inherit it. It must not use the client.
  void set_on_warning(std::function<void(std::string_view warning)> on_warning) {
    target_.on_warning = std::move(on_warning);
  }
  // Sent as "Last-Event-ID".
  void set_last_event_id(std::string id) { target_.last_event_id = std::move(id); }
  // Sent as "Muster-Retry". An agent that is waiting for its name then rejects a request with
  // `peer_busy` instead of delaying it, and the caller must repeat the request.
  void set_retries(bool retries) { target_.retries = retries; }
  // Runs when a stream has passed on all lines that have arrived, before it waits for more. It
  // returns false to stop the stream, as `on_line` does. Can be null.
  void set_on_pause(std::function<bool()> on_pause) { on_pause_ = std::move(on_pause); }
  // A request ends as by a signal when this descriptor is readable. A signal alone is missed if it
  // comes between two waits.
  void set_interrupt(int descriptor) { interrupt_ = descriptor; }
  const std::string& url() const { return target_.url; }

  // `path` begins with "/v1/" or "/metrics" and is already escaped (see EscapePath). An HTTP error
  // status is not an error here: it is in the Response. kUnavailable: cannot reach the agent; the
  // text has the URL and the cause. kUnauthenticated: the agent's certificate is not valid.
  // kPermissionDenied: no access to the socket. kDeadlineExceeded: no complete answer within
  // `timeout`. kCancelled: interrupted by a signal.
  absl::StatusOr<Response> Call(std::string_view method, std::string_view path,
                                std::string_view body, Duration timeout);
  // Writes a request to a new connection and closes it, or does nothing if that would have to wait.
  // Use it to repeat an idempotent request after a timeout: a stalled agent executes this one when
  // it resumes, but libmicrohttpd discards one on a closed unix socket that it had already polled.
  void SendAndClose(std::string_view method, std::string_view path, std::string_view body) const;
  // Reads a stream of JSON lines. `on_line` gets each line as it arrives, and returns false to
  // stop. The result is OK if `on_line` stopped the stream or the agent closed it. `timeout` limits
  // the whole stream; Duration::Max() means no limit. If the status is not 200, the Response has
  // the body.
  absl::StatusOr<Response> Stream(std::string_view path, Duration timeout,
                                  const std::function<bool(std::string_view line)>& on_line);
  // The same for a request with a body.
  absl::StatusOr<Response> Stream(std::string_view method, std::string_view path,
                                  std::string_view body, Duration timeout,
                                  const std::function<bool(std::string_view line)>& on_line);

  // Percent-encodes one part of a path or query.
  static std::string EscapePath(std::string_view segment);

 private:
  friend class AsyncClient;
  struct MultiDeleter {
    void operator()(void* multi) const;
  };
  explicit Client(ClientTarget target) : target_(std::move(target)) {}
  absl::StatusOr<Response> Run(Transfer* transfer);

  ClientTarget target_;
  std::function<bool()> on_pause_;
  int interrupt_ = -1;
  std::unique_ptr<void, MultiDeleter> multi_;  // of libcurl; keeps the connection between calls
};

// Like Client, but several requests at a time, on a libuv loop. Use it only on the loop's thread.
class AsyncClient {
 public:
  struct Request {
    std::string method;
    std::string path;  // as for Client::Call
    std::string body = {};
    Duration timeout = Duration::Max();
    // If set, the answer is a stream of JSON lines. Gets each line.
    std::function<void(std::string_view line)> on_line = nullptr;
    // Gets the answer, or why there is none. The errors are those of Client::Call.
    std::function<void(absl::StatusOr<Response> response)> done;
  };

  // For the same agent as `client`, with the same token.
  AsyncClient(uv_loop_t* loop, const Client& client);
  ~AsyncClient();  // after Close()
  AsyncClient(const AsyncClient&) = delete;
  AsyncClient& operator=(const AsyncClient&) = delete;

  // Returns the number of the request. Its functions run on the loop, but never within Send(). They
  // can call every method of this class.
  uint64_t Send(Request request);
  // Closes the connection of this request. Its functions do not run any more. Does nothing if the
  // request has ended.
  void Cancel(uint64_t number);
  // Cancels all requests.
  void Close();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::api
