#include "src/api/server.h"

#include <unistd.h>
#include <uv.h>

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/http/http_server.h"
#include "src/api/http/listen.h"
#include "src/api/service.h"
#include "src/base/check.h"

namespace muster::api {
namespace {

// A client that was accepted just before a hand-over sends its request within this time.
constexpr Duration kLastRequests = Duration::Millis(50);

}  // namespace

struct Server::Impl {
  explicit Impl(Options options_in) : options(std::move(options_in)), backend(*options.backend) {}

  absl::Status Start();
  absl::Status Serve(int listen_fd, std::shared_ptr<const Certificate> certificate);
  void Arm(int64_t at_least_ms = 0);
  void CloseOne();

  Options options;
  DriverBackend& backend;
  std::vector<std::string> urls;
  Address http_address;
  std::optional<UnixListener> unix_listener;
  std::optional<UnixListener> read_listener;  // for tunnels of browsers; never handed over
  std::unique_ptr<Service> service;
  // After `service`, so that they are destroyed first: the service must outlive its exchanges.
  std::vector<std::unique_ptr<HttpServer>> listeners;
  uv_timer_t* timer = nullptr;  // calls the service; deleted when libuv has closed it
  size_t open_parts = 0;
  bool closing = false;
  std::function<void()> on_closed;
};

absl::Status Server::Impl::Start() {
  absl::StatusOr<UnixListener> opened =
      UnixListener::Open(options.socket_path, options.socket_group, options.taken_over.unix_socket);
  const int old_http = options.taken_over.http;
  // Clients would wait there for ever.
  if (old_http >= 0 && (!opened.ok() || !options.http.is_set())) close(old_http);
  if (!opened.ok()) return opened.status();
  unix_listener.emplace(*std::move(opened));
  urls.push_back("unix:" + options.socket_path);
  int tcp_fd = -1;
  if (options.http.is_set()) {
    const absl::StatusOr<int> listening = ListenTcp(options.http, &http_address, old_http);
    if (!listening.ok()) return listening.status();
    tcp_fd = *listening;
    const char* const scheme = options.access.certificate != nullptr ? "https://" : "http://";
    urls.push_back(scheme + http_address.ToString());
  }
  // The longer path may not fit. `muster page` then says so.
  const std::string read_path = options.socket_path + kReadOnlySuffix;
  if (auto reads = UnixListener::Open(read_path, options.socket_group); reads.ok()) {
    read_listener.emplace(*std::move(reads));
  }
  timer = new uv_timer_t;
  uv_timer_init(backend.loop(), timer);
  timer->data = this;
  open_parts = 1;
  service = std::make_unique<Service>(&backend, &backend.events(),
                                      Addresses{urls, read_listener ? read_path : ""},
                                      options.limits, options.on_left, [this] { Arm(); });
  service->set_on_restart(options.on_restart);
  service->set_on_reload(options.on_reload);
  service->set_access(options.access);
  absl::Status served = Serve(unix_listener->ReleaseFd(), nullptr);
  if (tcp_fd >= 0 && served.ok()) served = Serve(tcp_fd, options.access.certificate);
  if (read_listener && served.ok()) served = Serve(read_listener->ReleaseFd(), nullptr);
  return served;
}

absl::Status Server::Impl::Serve(int listen_fd, std::shared_ptr<const Certificate> certificate) {
  auto listener = HttpServer::Start(
      backend.loop(), listen_fd, &options.limits,
      [this](std::shared_ptr<Exchange> exchange) {
        service->HandleRequest(std::move(exchange));
        Arm();
      },
      std::move(certificate));
  if (!listener.ok()) return listener.status();
  listeners.push_back(*std::move(listener));
  ++open_parts;
  return absl::OkStatus();
}

void Server::Impl::Arm(int64_t at_least_ms) {
  if (closing) return;
  const TimePoint next = service->NextDeadline();
  if (next.is_never()) {
    uv_timer_stop(timer);
    return;
  }
  const int64_t wait_ms = std::max(at_least_ms, (next - backend.now()).millis_ceil());
  // libuv counts from the start of the current turn, which can be some time ago.
  uv_update_time(backend.loop());
  uv_timer_start(
      timer,
      [](uv_timer_t* handle) {
        auto* self = static_cast<Impl*>(handle->data);
        self->service->Run(self->backend.now());
        // With 0 ms, libuv would run the timer again before it reads the sockets.
        self->Arm(1);
      },
      static_cast<uint64_t>(wait_ms), 0);
}

void Server::Impl::CloseOne() {
  if (--open_parts > 0) return;
  const std::function<void()> done = std::move(on_closed);
  done();
}

Server::Server() = default;

Server::~Server() {
  if (impl_ != nullptr) MUSTER_CHECK(impl_->open_parts == 0);
}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Options options) {
  std::unique_ptr<Server> server(new Server());
  server->impl_ = std::make_unique<Impl>(std::move(options));
  absl::Status started = server->impl_->Start();
  if (started.ok()) return server;
  // Open handles must close on the loop. Then the server is deleted.
  Server* const failed = server.release();
  if (failed->impl_->timer == nullptr) {
    delete failed;
  } else {
    failed->Close([failed] { delete failed; });
  }
  return started;
}

void Server::Close(std::function<void()> done) {
  MUSTER_CHECK(!impl_->closing);
  impl_->closing = true;
  impl_->on_closed = std::move(done);
  impl_->service->Stop();
  impl_->unix_listener->RemoveFile();
  if (impl_->read_listener) impl_->read_listener->RemoveFile();
  for (const auto& listener : impl_->listeners) {
    listener->Close([impl = impl_.get()] { impl->CloseOne(); });
  }
  uv_close(reinterpret_cast<uv_handle_t*>(impl_->timer), [](uv_handle_t* handle) {
    auto* const impl = static_cast<Impl*>(handle->data);
    delete reinterpret_cast<uv_timer_t*>(handle);
    impl->CloseOne();
  });
}

void Server::HandOver(std::function<void(const Sockets&)> done) {
  Sockets sockets;
  sockets.unix_socket = impl_->listeners[0]->StopAccepting();
  if (impl_->options.http.is_set()) sockets.http = impl_->listeners[1]->StopAccepting();
  impl_->service->After(kLastRequests, [this, sockets, done = std::move(done)] {
    impl_->unix_listener->KeepFile();
    Close([sockets, done] { done(sockets); });
  });
}

void Server::SetAccess(const HttpAccess& access) {
  impl_->options.access = access;
  impl_->service->set_access(access);
  if (impl_->options.http.is_set()) impl_->listeners[1]->set_certificate(access.certificate);
}

void Server::UnlinkSockets() {
  unlink(impl_->options.socket_path.c_str());
  unlink((impl_->options.socket_path + kReadOnlySuffix).c_str());
}

const std::vector<std::string>& Server::urls() const { return impl_->urls; }

Address Server::http_address() const { return impl_->http_address; }

}  // namespace muster::api
