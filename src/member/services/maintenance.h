#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "src/member/model/findings.h"
#include "src/member/model/service_directory.h"

namespace muster::member {

// Records which local services are drained for maintenance. An entry remains even if the service's
// application or [[service]] table disappears, so that the service does not receive traffic by
// accident when it returns. The owner is responsible for saving state().
class Maintenance {
 public:
  using Request = model::ServiceDirectory::MaintenanceOrder;
  struct State {
    std::map<model::ServiceKey, Request> services;
    std::optional<std::string> of_all;  // the reason for host-wide maintenance, if it is active
  };
  static constexpr size_t kReasonMax = 80;  // the maximum length of a maintenance reason, in bytes
  static constexpr size_t kServicesMax = 2 * model::ServiceDirectory::kPerHostMax;

  explicit Maintenance(State state = {}) : state_(std::move(state)) {}
  static absl::Status CheckReason(const std::string& reason);

  absl::Status Begin(const model::ServiceKey& key, Request request);
  void End(const model::ServiceKey& key) { state_.services.erase(key); }
  // Ends the maintenance of a service, unless an operator requested it. Returns true if it was
  // ended. Call this when a definition in the config file replaces the service's earlier
  // registration.
  bool EndUnlessByOperator(const model::ServiceKey& key);
  // Drains all local services, or ends the host-wide maintenance if `reason` is unset. Services
  // that were drained individually are not affected.
  absl::Status SetForAll(const std::optional<std::string>& reason);

  const State& state() const { return state_; }
  bool Covers(const model::ServiceKey& key) const {
    return state_.of_all || state_.services.contains(key);
  }
  // Changes the status of `service` to draining if it is in maintenance. A service that is down
  // stays down, because some clients use draining instances as a last resort, and would connect to
  // it.
  void Show(model::ServiceInstance* service) const;
  // Returns an informational row for `muster doctor`, or nullopt if nothing is in maintenance.
  std::optional<model::Finding> Row() const;

 private:
  State state_;
};

}  // namespace muster::member
