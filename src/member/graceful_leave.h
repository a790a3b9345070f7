#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/runtime/driver.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// Makes a member leave the cluster without losing the user events that it has just sent. It waits
// up to kDrainTimeout for a peer to acknowledge those events, and then calls Driver::Leave(). The
// node emits kLeaveDone when it has left. The owner must call Close() before it closes the driver.
class GracefulLeave {
 public:
  static constexpr Duration kDrainTimeout = Duration::Seconds(2);

  GracefulLeave(runtime::Driver* driver, core::events::Port* events,
                std::function<bool()> is_joining)
      : driver_(*driver),
        events_(*events),
        is_joining_(std::move(is_joining)),
        timer_(driver->loop()) {}

  // Starts leaving the cluster, and can return the errors of Driver::Leave(). A second call does
  // nothing while the member is waiting for a peer to confirm its events.
  absl::Status Begin();
  bool has_begun() const { return !deadline_.is_never(); }
  // Returns a warning if the member began to leave before any peer had acknowledged its last user
  // events, or else an empty string.
  const std::string& warning() const { return warning_; }
  void Close() { timer_.Close(); }

 private:
  static constexpr uint64_t kPollMs = 5;

  absl::Status LeaveWhenDrained();

  runtime::Driver& driver_;
  core::events::Port& events_;
  const std::function<bool()> is_joining_;
  runtime::Timer timer_;
  TimePoint deadline_ = TimePoint::Never();
  std::string warning_;
};

}  // namespace muster::member
