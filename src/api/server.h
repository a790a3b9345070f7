#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/api/access/tokens.h"
#include "src/api/common/agent_info.h"
#include "src/api/common/api_limits.h"
#include "src/api/common/backend.h"
#include "src/api/common/cluster_keys.h"
#include "src/api/common/event_history.h"
#include "src/api/common/presence.h"
#include "src/api/common/service_directory.h"
#include "src/api/common/user_events.h"
#include "src/api/events/event_hub.h"
#include "src/base/address.h"
#include "src/wire/message.h"

namespace muster::runtime {
class Driver;
}  // namespace muster::runtime

namespace muster::api {

class Inquiries;  // findings/inquiries.h

// The API server of one agent: HTTP, JSON and event streams, on a unix socket and optionally on
// TCP. Use it only on the thread of the driver's loop.
class Server {
 public:
  // Listening sockets; -1: none.
  struct Sockets {
    int unix_socket = -1;
    int http = -1;
  };
  struct Options {
    // What these point to must outlive the server.
    runtime::Driver* driver = nullptr;
    UserEvents* user_events = nullptr;
    History* history = nullptr;
    ServiceDirectory* services = nullptr;
    ClusterKeys* cluster_keys = nullptr;
    Inquiries* inquiries = nullptr;
    Presence* presence = nullptr;                // null: no datastore
    Encryption* encryption = nullptr;            // null: no keys
    const DataFolderState* folder = nullptr;     // null: unknown
    const HandlerStats* handlers = nullptr;      // null: none
    const core::Doubt* address_fault = nullptr;  // null: unknown
    AgentInfo info;
    std::string socket_path;   // absolute; its folder must exist
    std::string socket_group;  // name or number; empty: only the agent's user has access
    Address http;              // unset: no TCP
    HttpAccess access;         // for `http`
    Limits limits;
    // Tells the agent to stop, after a leave that a client requested. Runs once, on the loop, but
    // not inside a callback of the driver. By then all clients have their answers, or
    // limits.leave_answer_for has passed. Does not run if the agent itself started the leave.
    std::function<void()> on_left;
    // For PUT /v1/self/tags, as in Backend::ChangeTags.
    std::function<absl::Status(const wire::Tags& set, const std::vector<std::string>& remove)>
        change_tags;
    // For POST /v1/restart. After a version, call HandOver at once.
    RestartProgram on_restart;
    ReloadFiles on_reload;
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

  // Sends an event of the datastore to all streams. `detail` is text for users, without secrets.
  // Does nothing while the server is closing.
  void AnnounceStore(StoreEvent event, const std::string& detail);

  // The same for what happened to this agent itself.
  void AnnounceSelf(const SelfEvent& event);

  // The same for a service of the cluster. Also wakes the clients that wait for a change. Call it
  // when the directory has the change: a new service, another status, or new tags (`before` is then
  // the present status).
  void AnnounceService(const ServiceChange& change);

  // Only wakes those clients.
  void NoteServicesChanged();

  // For programs that hold a service, and end with their host: a HostNotice. Empty: all is well
  // again.
  void TellHolders(const std::string& notice);

  // Removes the socket files, for a process that ends without Close().
  void UnlinkSockets();

  // Reads the events of this agent, as the streams do. `wake` may read. Delete the reader before
  // Close() or HandOver().
  std::unique_ptr<EventReader> ReadEvents(EventReader::Options options);

  // Where clients connect: "unix:/run/n1.sock", then "http://127.0.0.1:8080" if TCP is on, or
  // "https://...".
  const std::vector<std::string>& urls() const;
  // The address of the TCP socket, with the real port if `http` has port 0. Unset if TCP is off.
  Address http_address() const;

 private:
  Server();
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace muster::api
