#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <memory>

#include "src/base/address.h"
#include "src/base/time.h"
#include "src/runtime/checks/listeners.h"
#include "src/runtime/checks/service_check.h"

namespace muster::member {

// The clocks, the timer and the health checks that OwnServices uses. The lifecycle checker replaces
// them, so that it can run in virtual time.
class HostRuntime {
 public:
  // A running health check. Its destructor ends it, and may run within its callback.
  class Check {
   public:
    virtual ~Check() = default;
    virtual const runtime::CheckTarget& target() const = 0;
    virtual void MoveTo(const Address& where) = 0;
    // As runtime::ServiceCheck::OnBody().
    virtual void OnBody(const runtime::ResponseDrain::BodyHandler& /*handler*/) {}
  };

  virtual ~HostRuntime() = default;

  virtual TimePoint Now() const = 0;
  virtual int64_t UnixMicros() const = 0;
  // Replaces the pending action. With TimePoint::Never(), there is none.
  virtual void WakeAt(TimePoint time, std::function<void()> action) = 0;
  // As the constructor of runtime::ServiceCheck.
  virtual std::unique_ptr<Check> StartCheck(runtime::CheckTarget target, const Address& where,
                                            Duration every, runtime::ServiceCheck::Done done) = 0;
  virtual const runtime::Listeners& CurrentListeners() = 0;
  // Stops the timer permanently.
  virtual void Close() = 0;
};

std::unique_ptr<HostRuntime> MakeHostRuntime(uv_loop_t* loop);

}  // namespace muster::member
