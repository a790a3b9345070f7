#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "src/api/access/tokens.h"
#include "src/api/common/api_limits.h"
#include "src/api/common/exchange.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/service_directory.h"
#include "src/base/time.h"
#include "src/core/common/event.h"

namespace muster::api {

struct Context;

// Handles requests: routes, permissions and errors. It has no sockets, threads or clock, so tests
// can use virtual time. The host passes in requests. It calls Run() when
// NextDeadline() is due, but never inside a callback of the driver or of the HTTP server. The
// deadline can change with every call, and when `on_earlier` runs.
class Service : private EventHub::Watcher {
 public:
  // `backend` and `hub` must outlive the service. The service must outlive its exchanges. `on_left`
  // is as in Server::Options. `on_earlier` may call only NextDeadline().
  Service(Backend* backend, EventHub* hub, Addresses addresses, const Limits& limits,
          std::function<void()> on_left, std::function<void()> on_earlier);
  ~Service() override;
  // For POST /v1/restart.
  void set_on_restart(RestartProgram on_restart);
  // For POST /v1/reload.
  void set_on_reload(ReloadFiles on_reload);
  // For requests over TCP. Can change at any time.
  void set_access(HttpAccess access);

  // The answer can come later.
  void HandleRequest(std::shared_ptr<Exchange> exchange);
  TimePoint NextDeadline() const;
  void Run(TimePoint now);
  // Runs `action` from Run(), after this time.
  void After(Duration delay, std::function<void()> action);
  // Ends all streams. Later requests get 503. Run() has nothing left to do.
  void Stop();

 private:
  void OnEvent(TimePoint now, const core::Event& event) override;
  void OnServices(const ServiceChange* change) override;
  // For programs that hold a service, and end with their host: a HostNotice. Empty: all is well
  // again.
  void TellHolders(const std::string& notice);
  void WakeReads();
  void Beat();
  void KeepBeating();

  std::shared_ptr<Context> context_;
  std::function<void()> on_earlier_;
  uint64_t version_ = 0;        // newest known version of the member table
  bool lists_changed_ = false;  // members or services
  bool leave_done_ = false;
  bool beating_ = false;
};

}  // namespace muster::api
