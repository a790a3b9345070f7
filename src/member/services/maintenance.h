#pragma once

#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "src/member/model/findings.h"
#include "src/member/model/service_directory.h"

namespace muster::member {

// The services of this host that an operator has taken out. A service stays here while its program
// or its [[service]] is gone, so that it does not return by accident.
class Maintenance {
 public:
  using Reasons = std::map<model::ServiceKey, std::string>;
  static constexpr size_t kReasonMax = 80;  // bytes
  static constexpr size_t kServicesMax = 2 * model::ServiceDirectory::kPerHostMax;

  explicit Maintenance(Reasons reasons = {}) : reasons_(std::move(reasons)) {}
  static absl::Status CheckReason(const std::string& reason);

  absl::Status Begin(const model::ServiceKey& key, const std::string& reason);
  void End(const model::ServiceKey& key) { reasons_.erase(key); }
  const Reasons& reasons() const { return reasons_; }

  // A service that is down stays so: some readers fall back on those that drain.
  void Show(model::ServiceInstance* service) const;
  // For `muster doctor`. It is no problem.
  model::Finding Row() const;

 private:
  Reasons reasons_;
};

}  // namespace muster::member
