#pragma once

#include <microhttpd.h>
#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "src/api/access/certificate.h"
#include "src/api/http/api_limits.h"
#include "src/api/http/connections.h"
#include "src/api/http/exchange.h"
#include "src/api/http/http_exchange.h"
#include "src/api/http/long_places.h"
#include "src/api/http/stream_writer.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::api {

// An HTTP/1.1 server on one listening socket. libmicrohttpd keeps its connections in an epoll set.
// The libuv loop watches this set, and calls MHD_run when a connection is ready. Nothing blocks,
// and an idle server does not wake the loop. Use it only on the loop's thread.
class HttpServer {
 public:
  using Handler = std::function<void(std::shared_ptr<Exchange>)>;

  // Takes ownership of `listen_fd`. `limits` and `places` must outlive the server. With a
  // certificate, it speaks TLS.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(
      uv_loop_t* loop, int listen_fd, const Limits* limits, LongPlaces* places, Handler handler,
      std::shared_ptr<const Certificate> certificate = nullptr);
  ~HttpServer();  // only after `done` of Close has run
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // For new connections. Only if there was a certificate at the start.
  void set_certificate(std::shared_ptr<const Certificate> certificate) {
    certificate_ = std::move(certificate);
  }
  void set_dialect(Dialect dialect) { dialect_ = dialect; }
  // `check` gets a request whose body passes Limits::body_bytes_max. It returns true if the body
  // may be large. It can also refuse the request.
  using LargeBodyCheck = std::function<bool(const Request& request, std::optional<Reply>* refusal)>;
  void CheckLargeBodies(LargeBodyCheck check) { may_be_large_ = std::move(check); }
  // Gives the listening socket back. New clients wait in its queue.
  int StopAccepting();
  // Stops listening, answers waiting requests with 503, and ends streams. Answers that are being
  // sent get limits.close_for. `done` runs on the loop, after Close has returned.
  void Close(std::function<void()> done);

  size_t connections() const { return connections_.size(); }
  size_t stream_writes() const { return writes_.writes(); }

 private:
  using Holder = std::shared_ptr<HttpExchange>;  // libmicrohttpd has a pointer to it

  HttpServer(uv_loop_t* loop, const Limits* limits, LongPlaces* places, Handler handler,
             std::shared_ptr<const Certificate> certificate);
  absl::Status Begin(int listen_fd);
  void Run();
  void Kick();
  bool IsDeaf() const;
  void Rouse();
  void StopDaemon();
  Holder* NewExchange(MHD_Connection* connection, const char* target);
  MHD_Result HandleAccess(MHD_Connection* connection, const char* method, const char* version,
                          const char* data, size_t* size, Holder* holder);
  void MakeRoom(HttpExchange& exchange);
  void HandleCompleted(MHD_Connection* connection, Holder* holder);
  void HandleConnection(MHD_Connection* connection, void** context, bool started);

  static MHD_Result OnAccess(void* self, MHD_Connection* connection, const char* url,
                             const char* method, const char* version, const char* data,
                             size_t* size, void** holder);

  uv_loop_t* loop_;
  const Limits* limits_;
  Handler handler_;
  Dialect dialect_ = Dialect::kMuster;
  LargeBodyCheck may_be_large_;                     // null: no body may
  std::shared_ptr<const Certificate> certificate_;  // null: no TLS
  MHD_Daemon* daemon_ = nullptr;
  int listen_fd_ = -1;  // owned by the daemon
  runtime::Handle<uv_poll_t> poll_;
  runtime::Handle<uv_idle_t> next_turn_;  // runs after the loop has read its sockets
  runtime::Timer timer_{loop_};           // the next timeout of libmicrohttpd or connections_
  runtime::Timer close_timer_{loop_};     // stops the daemon after limits.close_for
  std::set<HttpExchange*> exchanges_;
  WriteQueue writes_{loop_, limits_};
  Connections connections_;
  bool accepting_ = true;
  bool deaf_ = false;  // clients wait, but libmicrohttpd does not accept them; see IsDeaf
  bool running_ = false;
  bool kicked_ = false;
  bool closing_ = false;
  std::function<void()> on_closed_;
};

}  // namespace muster::api
