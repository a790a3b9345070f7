#include "src/api/server.h"

#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/consul/api.h"
#include "src/api/http/http_server.h"
#include "src/api/http/listen.h"
#include "src/api/http/long_places.h"
#include "src/api/http/rights.h"
#include "src/api/requests/service.h"
#include "src/base/status_macros.h"
#include "src/runtime/sockaddr.h"

namespace muster::api {
namespace {

// A client that was accepted just before a hand-over sends its request within so many ticks. A
// stall of this process counts as only one tick, so the loop always gets the turns to answer it.
constexpr int kLastRequestTicks = 10;
constexpr Duration kLastRequestTick = Duration::Millis(5);

void AfterTicks(Context& context, int ticks, const std::function<void()>& action) {
  if (ticks == 0) return action();
  context.After(kLastRequestTick,
                [&context, ticks, action] { AfterTicks(context, ticks - 1, action); });
}

}  // namespace

Server::Server(Options options) : options_(std::move(options)) {}

Server::~Server() = default;

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Options options) {
  std::unique_ptr<Server> server(new Server(std::move(options)));
  const Address& consul_http = server->options_.consul_http;
  // This closes a socket with another address first, because `http` may have moved to its port.
  const int old_consul =
      runtime::TakeOverSocket(server->options_.taken_over.consul, SOCK_STREAM, consul_http);
  absl::Status started = server->Listen();
  if (started.ok() && consul_http.is_set()) {
    started = server->ServeConsul(old_consul);
  } else if (old_consul >= 0) {
    close(old_consul);
  }
  if (started.ok()) return server;
  if (!server->listeners_.empty()) {
    // They must close on the loop. Then the server is deleted.
    Server* const failed = server.release();
    failed->Close([failed] { delete failed; });
  }
  return started;
}

absl::Status Server::Listen() {
  absl::StatusOr<UnixListener> opened = UnixListener::Open(
      options_.socket_path, options_.socket_group, options_.taken_over.unix_socket);
  const int old_http = options_.taken_over.http;
  const int old_reads = options_.taken_over.read_socket;
  // Clients would wait there for ever.
  if (old_reads >= 0 && !opened.ok()) close(old_reads);
  if (old_http >= 0 && (!opened.ok() || !options_.http.is_set())) close(old_http);
  if (!opened.ok()) return opened.status();
  unix_listener_ = std::make_unique<UnixListener>(*std::move(opened));
  urls_.push_back("unix:" + options_.socket_path);
  // The longer path may not fit. `muster page` then says so.
  const std::string read_path = options_.socket_path + kReadOnlySuffix;
  if (auto reads = UnixListener::Open(read_path, options_.socket_group, old_reads); reads.ok()) {
    read_listener_ = std::make_unique<UnixListener>(*std::move(reads));
  }
  int tcp_fd = -1;
  if (options_.http.is_set()) {
    MUSTER_ASSIGN_OR_RETURN(tcp_fd, ListenTcp(options_.http, &http_address_, old_http));
    const char* const scheme = options_.access.certificate != nullptr ? "https://" : "http://";
    urls_.push_back(scheme + http_address_.ToString());
  }
  if (rlimit files{}; getrlimit(RLIMIT_NOFILE, &files) == 0) {
    const size_t listeners = (tcp_fd >= 0 ? 3 : 2) + (options_.consul_http.is_set() ? 1 : 0);
    options_.limits = FitToDescriptors(options_.limits, files.rlim_cur, listeners);
  }
  long_places_ = std::make_unique<LongPlaces>(&options_.limits, [this](const Request& request) {
    return request.dialect == Dialect::kConsul ? consul_->WouldHold(request)
                                               : service_->WouldHold(request);
  });
  service_ = std::make_unique<Service>(options_.backend, &options_.backend->events(),
                                       Addresses{urls_, read_listener_ ? read_path : ""},
                                       options_.limits, [this] { Arm(); });
  Context& context = service_->context();
  context.access = options_.access;
  context.on_left = options_.on_left;
  context.on_restart = options_.on_restart;
  context.on_reload = options_.on_reload;
  context.on_examine = options_.on_examine;
  context.on_end_request = options_.on_end_request;
  context.describe_top_clients = [this] { return long_places_->DescribeTopClients(); };
  MUSTER_RETURN_IF_ERROR(Serve(unix_listener_->ReleaseFd(), nullptr));
  if (tcp_fd >= 0) MUSTER_RETURN_IF_ERROR(Serve(tcp_fd, options_.access.certificate));
  return read_listener_ ? Serve(read_listener_->ReleaseFd(), nullptr) : absl::OkStatus();
}

absl::Status Server::Serve(int listen_fd, std::shared_ptr<const Certificate> certificate) {
  const auto handle = std::bind_front(&Service::HandleRequest, service_.get());
  MUSTER_ASSIGN_OR_RETURN(auto listener,
                          HttpServer::Start(options_.backend->loop(), listen_fd, &options_.limits,
                                            long_places_.get(), handle, std::move(certificate)));
  listener->CheckLargeBodies([this](const Request& request, std::optional<Reply>* refusal) {
    if (request.method != "POST" || request.target != "/v1/user-events") return false;
    *refusal = CheckPermission(request, Right::kUse, service_->context().access);
    return !refusal->has_value();
  });
  listeners_.push_back(std::move(listener));
  return absl::OkStatus();
}

absl::Status Server::ServeConsul(int taken_over) {
  uv_loop_t* const loop = options_.backend->loop();
  Address bound;
  MUSTER_ASSIGN_OR_RETURN(const int listen_fd,
                          ListenTcp(options_.consul_http, &bound, taken_over, "--consul-http"));
  consul_ = std::make_unique<consul::Api>(&service_->context(), options_.consul_datacenter);
  const auto handle = std::bind_front(&consul::Api::HandleRequest, consul_.get());
  MUSTER_ASSIGN_OR_RETURN(auto listener,
                          HttpServer::Start(loop, listen_fd, &options_.limits, long_places_.get(),
                                            handle, options_.access.certificate));
  listener->set_dialect(Dialect::kConsul);
  listeners_.push_back(std::move(listener));
  each_turn_.Open(this, uv_prepare_init, loop);
  uv_prepare_start(each_turn_.get(), [](uv_prepare_t* turn) {
    static_cast<Server*>(turn->data)->consul_->PollChanges();
  });
  return absl::OkStatus();
}

std::vector<Dns::Check> Server::Examine() const {
  return consul_ ? consul_->Examine(options_.consul_http) : std::vector<Dns::Check>();
}

void Server::Arm(int64_t at_least_ms) {
  const TimePoint next = service_->NextDeadline();
  if (next.is_never()) return timer_.Stop();
  const int64_t wait_ms = std::max(at_least_ms, (next - options_.backend->now()).millis_ceil());
  // libuv counts from the start of the current turn, which can be some time ago.
  uv_update_time(options_.backend->loop());
  timer_.Start(static_cast<uint64_t>(wait_ms), [this] {
    service_->Run(options_.backend->now());
    // With 0 ms, libuv would run the timer again before it reads the sockets.
    Arm(1);
  });
}

void Server::Close(std::function<void()> done) {
  timer_.Close();
  each_turn_.Close();
  service_->Stop();
  unix_listener_->RemoveFile();
  if (read_listener_) read_listener_->RemoveFile();
  const auto open = std::make_shared<size_t>(listeners_.size());
  for (const auto& listener : listeners_) {
    listener->Close([open, done] {
      if (--*open == 0) done();
    });
  }
}

void Server::HandOver(std::function<void(const Sockets&)> done) {
  Sockets sockets;
  auto next = listeners_.begin();
  sockets.unix_socket = (*next++)->StopAccepting();
  if (options_.http.is_set()) sockets.http = (*next++)->StopAccepting();
  if (read_listener_) sockets.read_socket = (*next++)->StopAccepting();
  if (consul_) {
    sockets.consul = (*next)->StopAccepting();
    consul_->StopBlocking();
  }
  service_->context().held.End();
  AfterTicks(service_->context(), kLastRequestTicks, [this, sockets, done = std::move(done)] {
    unix_listener_->KeepFile();
    if (read_listener_) read_listener_->KeepFile();
    Close([sockets, done] { done(sockets); });
  });
}

std::string Server::warning() const {
  const Limits& limits = options_.limits;
  if (limits.scarce_descriptors == 0) return "";
  return absl::StrCat(
      "the agent may open only ", limits.scarce_descriptors, " files, so it accepts ",
      limits.long_max,
      " long-lived requests (event streams, blocking reads and held services) instead of ",
      Limits().long_max, "; start it with LimitNOFILE=", kDescriptors, " or 'ulimit -n ",
      kDescriptors, "'");
}

void Server::SetAccess(const HttpAccess& access) {
  service_->context().access = access;
  if (options_.http.is_set()) listeners_[1]->set_certificate(access.certificate);
  if (consul_) listeners_.back()->set_certificate(access.certificate);
}

void Server::UnlinkSockets() {
  unlink(options_.socket_path.c_str());
  unlink((options_.socket_path + kReadOnlySuffix).c_str());
}

}  // namespace muster::api
