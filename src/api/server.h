#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/access/tokens.h"
#include "src/api/http/api_limits.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/driver_backend.h"
#include "src/base/address.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::api {

namespace consul {
class Api;
}  // namespace consul

class HttpServer;
class LongPlaces;
class Service;
class UnixListener;

// The API server of one agent: HTTP, JSON and event streams, on a unix socket and optionally on
// TCP. Use it only on the thread of the driver's loop.
class Server {
 public:
  // With so many file descriptors, the process has enough for all limits.
  static constexpr size_t kDescriptors = kDescriptorsWanted;

  // Listening sockets; -1: none.
  struct Sockets {
    int unix_socket = -1;
    int http = -1;
    int read_socket = -1;
    int consul = -1;
  };
  struct Options {
    DriverBackend* backend = nullptr;  // must outlive the server
    std::string socket_path;           // absolute; its folder must exist
    std::string socket_group;          // name or number; empty: only the agent's user has access
    Address http;                      // unset: no TCP
    Address consul_http;               // unset: no Consul catalog
    std::string consul_datacenter;
    HttpAccess access;  // for `http` and `consul_http`
    Limits limits;      // lowered if the process may open too few files
    // Tells the agent to stop, after a leave that a client requested. Runs once, on the loop, but
    // not inside a callback of the driver. By then all clients have their answers, or
    // limits.leave_answer_for has passed. Does not run if the agent itself started the leave.
    std::function<void()> on_left;
    // For POST /v1/restart. After a version, call HandOver at once.
    RestartProgram on_restart;
    ReloadFiles on_reload;
    // Further checks for POST /v1/doctor. `done` may run within the call.
    std::function<void(Dns::Examined done)> on_examine;
    // Learns which process asks for a restart or a leave, before that begins. 0: none that the
    // agent can see. -1: one of this host, over TCP.
    std::function<void(int process)> on_end_request;
    // Left open by the previous program of this process. Used if they have the right address. The
    // server closes the others, also if it does not start.
    Sockets taken_over;
  };

  // Opens the sockets and starts to answer. kInvalidArgument: the path is too long, or the group is
  // unknown. kAlreadyExists: another program uses the socket or the port. Other codes are errors of
  // the system. Each error names the value and the remedy.
  static absl::StatusOr<std::unique_ptr<Server>> Start(Options options);
  // Only after `done` of Close has run.
  ~Server();

  // Removes the socket file, ends event streams, and answers waiting requests with 503. Answers
  // that are being sent get limits.close_for. `done` runs on the loop, after Close has returned.
  // Close the server before the driver.
  void Close(std::function<void()> done);

  // For the next program of this process, or the next server: accepts no more clients, but keeps
  // the sockets open, so that new clients wait there. Connected clients are served for a moment.
  // Then the server closes, as with Close. `done` gets the sockets.
  void HandOver(std::function<void(const Sockets&)> done);

  // New tokens, and a new certificate for new connections. TLS cannot be turned on or off.
  void SetAccess(const HttpAccess& access);

  // Removes the socket files, for a process that ends without Close().
  void UnlinkSockets();

  // Where clients connect: "unix:/run/n1.sock", then "http://127.0.0.1:8080" if TCP is on, or
  // "https://...".
  const std::vector<std::string>& urls() const { return urls_; }
  // The address of the TCP socket, with the real port if `http` has port 0. Unset if TCP is off.
  Address http_address() const { return http_address_; }
  // Not empty if the process may open too few files for all long connections.
  std::string warning() const;
  // The rows of `muster doctor` about the Consul catalog, if it is on.
  std::vector<Dns::Check> Examine() const;

 private:
  explicit Server(Options options);
  absl::Status Listen();
  absl::Status Serve(int listen_fd, std::shared_ptr<const Certificate> certificate);
  absl::Status ServeConsul(int taken_over);
  void Arm(int64_t at_least_ms = 0);

  Options options_;
  std::vector<std::string> urls_;
  Address http_address_;
  std::unique_ptr<UnixListener> unix_listener_;
  std::unique_ptr<UnixListener> read_listener_;  // for tunnels of browsers; never handed over
  std::unique_ptr<LongPlaces> long_places_;
  std::unique_ptr<Service> service_;
  std::unique_ptr<consul::Api> consul_;  // null: off
  // After `service_`, so that they are destroyed first: the service must outlive its exchanges.
  // In this order, without those that are off: unix socket, `http`, read socket, `consul_http`.
  std::vector<std::unique_ptr<HttpServer>> listeners_;
  runtime::Handle<uv_prepare_t> each_turn_;         // only for the Consul catalog
  runtime::Timer timer_{options_.backend->loop()};  // calls the service
};

}  // namespace muster::api
