// The part of OwnServices that decides how long an instance stays once it is down.

#include <algorithm>

#include "src/member/services/own_services.h"
#include "src/member/services/service_table.h"
#include "src/model/service_reasons.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {

bool OwnServices::StaysListed(const Own& own) {
  if (own.order.status != model::ServiceStatus::kDown) return false;
  if (own.is_gone()) return own.has_failed();
  // `muster run` reports a graceful stop just before it disconnects.
  return own.owner != Owner::kProgram || !own.order.reason.starts_with(model::kApplicationStopped);
}

void OwnServices::ForgetFailures(const std::string& name) {
  for (auto& [key, own] : services_) {
    if (key.name == name) own.failed_at = TimePoint::Never();
  }
}

TimePoint OwnServices::ExpiryOf(const Own& own) const {
  if (own.has_failed()) return own.failed_at + options_.forget_after;
  if (own.is_gone()) return own.since + ServiceTable::kDownFor;
  // The application may have recovered while the agent was not running.
  const bool is_down = own.order.status == model::ServiceStatus::kDown && !own.is_unchecked();
  if (!is_down || own.order.deregister_after == Duration::Zero()) return TimePoint::Never();
  return own.since + own.order.deregister_after;
}

void OwnServices::ScheduleExpiry() {
  TimePoint next = TimePoint::Never();
  for (const auto& [key, own] : services_) next = std::min(next, ExpiryOf(own));
  if (next.is_never()) return expiry_.Stop();
  const Duration delay = std::max(next - runtime::MonotonicNow(), Duration::Millis(1));
  expiry_.Start(static_cast<uint64_t>(delay.millis_ceil()), [this] { Expire(); });
}

void OwnServices::Expire() {
  const TimePoint now = runtime::MonotonicNow();
  const size_t before = services_.size();
  for (auto it = services_.begin(); it != services_.end();) {
    auto& [key, own] = *it;
    if (now < ExpiryOf(own)) {
      ++it;
      continue;
    }
    if (!own.is_gone()) {
      runtime::LogInfo(runtime::LogLine()
                           .Add("event", "service.deregistered")
                           .Add("service", key.ToString())
                           .Add("deregister_after", FormatDuration(own.order.deregister_after))
                           .text());
      maintenance_.End(key);
    }
    EndCheck(&own);
    it = services_.erase(it);
  }
  if (services_.size() == before) return ScheduleExpiry();
  Changed(true);
}

}  // namespace muster::member
