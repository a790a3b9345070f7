#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "src/api/access/tokens.h"
#include "src/api/common/agent_info.h"
#include "src/api/common/api_limits.h"
#include "src/api/common/backend.h"
#include "src/api/common/exchange.h"
#include "src/api/common/presence.h"
#include "src/api/common/service_directory.h"
#include "src/api/events/event_hub.h"
#include "src/base/time.h"
#include "src/core/common/event.h"

namespace muster::api {

struct Context;

// Handles requests: routes, permissions and errors. It has no sockets, threads or clock, so tests
// can use virtual time. The host passes in requests and the driver's events. It calls Run() when
// NextDeadline() is due, but never inside a callback of the driver or of the HTTP server. The
// deadline can change with every call, and when `on_earlier` runs.
class Service {
 public:
  // `backend` must outlive the service. The service must outlive its exchanges. `on_left` is as in
  // Server::Options. `on_earlier` may call only NextDeadline().
  Service(Backend* backend, RunFacts facts, const Limits& limits, std::function<void()> on_left,
          std::function<void()> on_earlier);
  ~Service();
  // For POST /v1/restart.
  void set_on_restart(RestartProgram on_restart);
  // For POST /v1/reload.
  void set_on_reload(ReloadFiles on_reload);
  // For requests over TCP. Can change at any time.
  void set_access(HttpAccess access);

  // The answer can come later.
  void HandleRequest(std::shared_ptr<Exchange> exchange);
  // Must get every event of the driver, in order, inside the driver's callback.
  void HandleEvent(TimePoint now, const core::Event& event);
  // Sends an event of the datastore to the streams. Does not change the deadline.
  void HandleStoreEvent(StoreEvent event, const std::string& detail);
  void HandleSelfEvent(const SelfEvent& event);
  // As Server::TellHolders.
  void TellHolders(const std::string& notice);
  // Also wakes blocking reads of services, from Run().
  void HandleServiceChange(const ServiceChange& change);
  void NoteServicesChanged() { lists_changed_ = true; }
  // Reads the events as the streams do. `wake` runs from Run(), and may read. Delete the reader
  // before Stop().
  std::unique_ptr<EventReader> ReadEvents(EventReader::Options options);
  TimePoint NextDeadline() const;
  void Run(TimePoint now);
  // Runs `action` from Run(), after this time.
  void After(Duration delay, std::function<void()> action);
  // Ends all streams. Later requests get 503. Run() has nothing left to do.
  void Stop();

 private:
  void WakeReads();
  void Beat();
  void KeepBeating();

  std::shared_ptr<Context> context_;
  uint64_t version_ = 0;        // newest known version of the member table
  bool lists_changed_ = false;  // members or services
  bool leave_done_ = false;
  bool beating_ = false;
};

}  // namespace muster::api
