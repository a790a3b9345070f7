#pragma once

#include <functional>
#include <memory>
#include <string>

#include "src/api/context/call.h"
#include "src/api/http/api_limits.h"
#include "src/api/http/exchange.h"
#include "src/api/offer/backend.h"
#include "src/api/offer/event_hub.h"
#include "src/api/offer/service_directory.h"
#include "src/api/schema/services.h"
#include "src/base/time.h"
#include "src/core/node.h"

namespace muster::api {

// Handles requests: routes, permissions and errors. It has no sockets, threads or clock, so tests
// can use virtual time. The host passes in requests. It calls Run() when
// NextDeadline() is due, but never inside a callback of the driver or of the HTTP server. The
// deadline can change with every call, and when `on_earlier` runs.
class Service : private EventHub::Watcher {
 public:
  // `backend` and `hub` must outlive the service. The service must outlive its exchanges.
  // `on_earlier` may call only NextDeadline().
  Service(Backend* backend, EventHub* hub, Addresses addresses, const Limits& limits,
          std::function<void()> on_earlier);
  ~Service() override;

  // The host sets its rights and its callbacks, as in Server::Options.
  Context& context() { return *context_; }
  // The answer can come later.
  void HandleRequest(std::shared_ptr<Exchange> exchange);
  // Whether the request reads a list that is on its way. It waits if it has a long place.
  bool WouldHold(const Request& request) const;
  TimePoint NextDeadline() const;
  void Run(TimePoint now);
  // Ends all streams. Later requests get 503. Run() has nothing left to do.
  void Stop();

 private:
  void OnEvent(TimePoint now, const core::Event& event) override;
  void OnServices(const ServiceChange* change) override;
  // For programs that hold a service, and end with their host: a HostNotice. Empty: all is well
  // again.
  void TellHolders(const std::string& notice);
  void KeepBeating();

  std::shared_ptr<Context> context_;
  std::function<void()> on_earlier_;
  uint64_t version_ = 0;        // newest known version of the member table
  bool lists_changed_ = false;  // members or services
  bool leave_done_ = false;
  bool beating_ = false;
  TimePoint next_filter_log_;
};

}  // namespace muster::api
