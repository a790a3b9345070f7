#pragma once

#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "src/base/time.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// The time limit for joining, --join-timeout.
class JoinLimit {
 public:
  // `expired` runs with the reason if the driver has not joined in time. The driver must outlive
  // this object's Close().
  void Start(runtime::Driver* driver, Duration limit,
             std::function<void(const absl::Status& error)> expired);
  // Also if it was not started.
  void Close() { timer_.reset(); }

 private:
  std::optional<runtime::Timer> timer_;
};

}  // namespace muster::agent
