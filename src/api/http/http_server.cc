#include "src/api/http/http_server.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "src/api/schema/error_codes.h"
#include "src/base/check.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/system_error.h"
#include "src/runtime/loop/clock.h"

namespace muster::api {
namespace {

// Room for dropped connections that libmicrohttpd has not closed yet. At its own limit, it stops
// accepting.
constexpr size_t kDroppedMax = 32;
// How often a server without a free descriptor tries to accept clients again.
constexpr uint64_t kRouseEveryMs = 1000;
constexpr int64_t kCloseTickMs = 10;

// Turns off the decoding of libmicrohttpd. RequestTarget decodes more strictly.
size_t LeaveEscaped(void*, MHD_Connection*, char* text) { return std::string_view(text).size(); }

Connection* Find(MHD_Connection* connection) {
  const MHD_ConnectionInfo* info =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
  return static_cast<Connection*>(info->socket_context);
}

// libmicrohttpd wants a source of certificates. It is never asked, because HandleConnection gives
// each session its certificate.
int NoCertificate() { return -1; }

// Between two requests, Connections closes a connection before libmicrohttpd does.
constexpr Duration kUnusedTimeout = kKeepAlive + kKeepAlive;

void SetTimeout(MHD_Connection* connection, Duration timeout) {
  MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT,
                            static_cast<unsigned int>(timeout.seconds()));
}

}  // namespace

HttpServer::HttpServer(uv_loop_t* loop, const Limits* limits, LongPlaces* places, Handler handler,
                       std::shared_ptr<const Certificate> certificate)
    : loop_(loop),
      limits_(limits),
      handler_(std::move(handler)),
      certificate_(std::move(certificate)),
      connections_(limits, places) {}

HttpServer::~HttpServer() { MUSTER_CHECK(daemon_ == nullptr); }

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(
    uv_loop_t* loop, int listen_fd, const Limits* limits, LongPlaces* places, Handler handler,
    std::shared_ptr<const Certificate> certificate) {
  std::unique_ptr<HttpServer> server(
      new HttpServer(loop, limits, places, std::move(handler), std::move(certificate)));
  MUSTER_RETURN_IF_ERROR(server->Begin(listen_fd));
  return server;
}

absl::Status HttpServer::Begin(int listen_fd) {
  const auto on_target = [](void* self, const char* target, MHD_Connection* connection) -> void* {
    return static_cast<HttpServer*>(self)->NewExchange(connection, target);
  };
  const auto on_completed = [](void* self, MHD_Connection* connection, void** holder,
                               MHD_RequestTerminationCode) {
    static_cast<HttpServer*>(self)->HandleCompleted(connection, static_cast<Holder*>(*holder));
    *holder = nullptr;
  };
  const auto on_connection = [](void* self, MHD_Connection* connection, void** context,
                                MHD_ConnectionNotificationCode code) {
    static_cast<HttpServer*>(self)->HandleConnection(connection, context,
                                                     code == MHD_CONNECTION_NOTIFY_STARTED);
  };
  const size_t connections_max = limits_->requests_max + limits_->operator_requests +
                                 limits_->spare_connections + limits_->long_max +
                                 limits_->long_reserve + kDroppedMax;
  const size_t connection_bytes = ConnectionBytes(*limits_);
  const bool tls = certificate_ != nullptr;
  // With MHD_USE_TURBO, a socket can still send when libmicrohttpd gives it up; see
  // Connections::Remove.
  const unsigned int flags =
      MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_TURBO | (tls ? MHD_USE_TLS : 0);
  daemon_ = MHD_start_daemon(
      flags, 0, nullptr, nullptr, OnAccess, this,                                          //
      MHD_OPTION_LISTEN_SOCKET, listen_fd,                                                 //
      MHD_OPTION_CONNECTION_LIMIT, static_cast<unsigned int>(connections_max),             //
      MHD_OPTION_CONNECTION_TIMEOUT, static_cast<unsigned int>(kUnusedTimeout.seconds()),  //
      MHD_OPTION_CONNECTION_MEMORY_LIMIT, connection_bytes,                                //
      MHD_OPTION_URI_LOG_CALLBACK, +on_target, this,                                       //
      MHD_OPTION_UNESCAPE_CALLBACK, LeaveEscaped, nullptr,                                 //
      MHD_OPTION_NOTIFY_COMPLETED, +on_completed, this,                                    //
      MHD_OPTION_NOTIFY_CONNECTION, +on_connection, this,                                  //
      // Without TLS, the options end here.
      tls ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END, NoCertificate,  //
      MHD_OPTION_HTTPS_PRIORITIES, "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1",       //
      MHD_OPTION_END);
  if (daemon_ == nullptr) {
    close(listen_fd);
    return Error(errors::kNoDescriptors,
                 "cannot start the HTTP server: not enough file descriptors or memory",
                 SystemError(EMFILE).remedy);
  }
  listen_fd_ = listen_fd;
  const MHD_DaemonInfo* info = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD);
  MUSTER_CHECK(info != nullptr);
  if (poll_.Open(this, uv_poll_init, loop_, info->epoll_fd) != 0) {
    MHD_stop_daemon(std::exchange(daemon_, nullptr));
    return absl::UnavailableError("cannot watch the HTTP server's descriptor");
  }
  next_turn_.Open(this, uv_idle_init, loop_);
  uv_poll_start(poll_.get(), UV_READABLE,
                [](uv_poll_t* poll, int, int) { static_cast<HttpServer*>(poll->data)->Run(); });
  return absl::OkStatus();
}

void HttpServer::Run() {
  if (daemon_ == nullptr) return;
  running_ = true;
  if (deaf_) Rouse();
  MHD_run(daemon_);
  running_ = false;
  // After the reads: if the agent was frozen, a request can have waited for it.
  connections_.DropLate(runtime::MonotonicNow());
  if (closing_ && exchanges_.empty()) {
    StopDaemon();
    return;
  }
  MHD_UNSIGNED_LONG_LONG milliseconds = 0;
  bool has_timeout = MHD_get_timeout(daemon_, &milliseconds) == MHD_YES;
  deaf_ = IsDeaf();
  const auto run_within = [&](uint64_t limit) {
    milliseconds =
        std::exchange(has_timeout, true) ? std::min<uint64_t>(milliseconds, limit) : limit;
  };
  if (deaf_) run_within(kRouseEveryMs);
  if (const TimePoint deadline = connections_.NextDeadline(); !deadline.is_never()) {
    run_within(std::max<int64_t>((deadline - runtime::MonotonicNow()).millis_ceil(), 1));
  }
  if (std::exchange(kicked_, false) || (has_timeout && milliseconds == 0)) {
    Kick();
  } else if (has_timeout) {
    timer_.Start(milliseconds, [this] { Run(); });
  } else {
    timer_.Stop();
  }
}

// If a descriptor or memory is missing, libmicrohttpd stops watching its listener until one of its
// connections ends. If only event streams are open, this can take days.
bool HttpServer::IsDeaf() const {
  if (!accepting_) return false;
  const int watched = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
  std::array<pollfd, 2> ready = {pollfd{listen_fd_, POLLIN, 0}, pollfd{watched, POLLIN, 0}};
  return poll(ready.data(), ready.size(), 0) == 1 && ready[0].revents != 0;
}

// Adds a connection that ends at once. Then libmicrohttpd watches its listener again.
void HttpServer::Rouse() {
  std::array<int, 2> ends = {-1, -1};
  const int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
  if (socketpair(AF_UNIX, type, 0, ends.data()) != 0) return;  // still no free descriptor
  close(ends[1]);
  sockaddr address = {};
  address.sa_family = AF_UNIX;
  MHD_add_connection(daemon_, ends[0], &address, sizeof(address));  // takes ownership
  MHD_run(daemon_);
}

// Uses an idle handle: libuv would run a due timer again before it reads the sockets.
void HttpServer::Kick() {
  if (daemon_ == nullptr) return;
  if (running_) {
    kicked_ = true;
    return;
  }
  uv_idle_start(next_turn_.get(), [](uv_idle_t* handle) {
    uv_idle_stop(handle);
    static_cast<HttpServer*>(handle->data)->Run();
  });
}

HttpServer::Holder* HttpServer::NewExchange(MHD_Connection* connection, const char* target) {
  Connection* const client = Find(connection);
  connections_.BeginRequest(client, runtime::MonotonicNow());
  SetTimeout(connection, limits_->idle_timeout);
  HideCookies(connection, target);
  auto* holder = new Holder(std::make_shared<HttpExchange>(loop_, connection, client->peer, target,
                                                           limits_, &writes_, [this] { Kick(); }));
  exchanges_.insert(holder->get());
  return holder;
}

MHD_Result HttpServer::OnAccess(void* self, MHD_Connection* connection, const char*,
                                const char* method, const char* version, const char* data,
                                size_t* size, void** holder) {
  return static_cast<HttpServer*>(self)->HandleAccess(connection, method, version, data, size,
                                                      static_cast<Holder*>(*holder));
}

MHD_Result HttpServer::HandleAccess(MHD_Connection* connection, const char* method,
                                    const char* version, const char* data, size_t* size,
                                    Holder* holder) {
  HttpExchange& exchange = **holder;
  if (exchange.request().method.empty()) return exchange.Begin(method, version, dialect_);
  if (*size > 0) {
    if (exchange.Outgrows(*size)) MakeRoom(exchange);
    const MHD_Result taken = exchange.Receive(data, *size);
    *size = 0;
    return taken;
  }
  using Stage = Connection::Stage;
  Connection* const client = Find(connection);
  const bool is_new = client->stage == Stage::kWaiting || client->stage == Stage::kResting;
  if (is_new && !client->refusal) {
    connections_.BeginAnswer(client, exchange.request(), runtime::MonotonicNow());
  }
  if (client->stage == Stage::kDropped) return MHD_NO;
  if (client->stage == Stage::kQueued && !exchange.has_answer() && !closing_) {
    client->on_turn = [&exchange] { exchange.Resume(); };
    exchange.Postpone();
    return MHD_YES;
  }
  if (client->refusal) exchange.Refuse(*client->refusal);
  // Only reads, because they are safe to repeat.
  if (client->stage == Stage::kLong && exchange.request().method == "GET") {
    exchange.OnHangup([this, client, &exchange] {
      connections_.NoteHangup(client, [&exchange] { exchange.Abandon(); });
    });
  }
  // During a restart, the client's next request then waits for the new program instead of failing.
  if (dialect_ == Dialect::kConsul && !accepting_) exchange.CloseAfterAnswer();
  const MHD_Result result = exchange.Finish(handler_, client->stage == Stage::kLong);
  client->is_sending = exchange.has_answer();
  return result;
}

void HttpServer::MakeRoom(HttpExchange& exchange) {
  std::optional<Reply> refusal;
  if (may_be_large_ && may_be_large_(exchange.request(), &refusal)) {
    const auto large = std::ranges::count_if(exchanges_, &HttpExchange::has_large_body);
    if (std::cmp_less(large, limits_->large_bodies_max)) return exchange.AllowLargeBody();
    refusal =
        MakeError({errors::kTooManyRequests,
                   "the agent is already receiving " + std::to_string(large) + " large values",
                   "send the event again after 1 s"});
    refusal->retry_after = std::to_string(1);
  }
  if (refusal) exchange.Refuse(*std::move(refusal));
}

void HttpServer::HandleCompleted(MHD_Connection* connection, Holder* holder) {
  const bool is_error = holder != nullptr && (*holder)->has_error();
  connections_.EndAnswer(Find(connection), is_error, runtime::MonotonicNow());
  SetTimeout(connection, kUnusedTimeout);
  if (holder == nullptr) return;
  exchanges_.erase(holder->get());
  (*holder)->Detach();
  delete holder;
}

void HttpServer::HandleConnection(MHD_Connection* connection, void** context, bool started) {
  if (started) {
    const int fd =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    Connection* const client = connections_.Add(fd, FindPeer(connection), runtime::MonotonicNow());
    *context = client;
    if (certificate_ == nullptr) return;
    client->certificate = certificate_;
    certificate_->UseFor(
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session);
    return;
  }
  connections_.Remove(static_cast<Connection*>(*context));
}

int HttpServer::StopAccepting() {
  return std::exchange(accepting_, false) ? MHD_quiesce_daemon(daemon_) : -1;
}

void HttpServer::Close(std::function<void()> done) {
  MUSTER_CHECK(!closing_);
  closing_ = true;
  on_closed_ = std::move(done);
  const int listen_fd = StopAccepting();
  if (listen_fd >= 0) close(listen_fd);
  for (HttpExchange* exchange : exchanges_) {
    if (exchange->is_waiting()) {
      exchange->Answer(MakeError({errors::kAgentStopping, "the agent is stopping"}));
    }
    exchange->EndStream();
  }
  // The limit is for clients that do not read. A stall of this process counts as only one tick.
  const auto rest_ms = std::make_shared<int64_t>(limits_->close_for.millis_ceil());
  close_timer_.Repeat(kCloseTickMs, [this, rest_ms] {
    if ((*rest_ms -= kCloseTickMs) <= 0) StopDaemon();
  });
  Kick();
}

void HttpServer::StopDaemon() {
  for (HttpExchange* exchange : exchanges_) exchange->Abandon();
  poll_.Close(std::move(on_closed_));
  MHD_stop_daemon(daemon_);
  daemon_ = nullptr;
  next_turn_.Close();
  writes_.Close();
  timer_.Stop();
  close_timer_.Stop();
}

}  // namespace muster::api
