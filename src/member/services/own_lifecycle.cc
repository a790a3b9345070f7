// The part of OwnServices that publishes the lifecycle of each instance, and runs its timers.

#include <algorithm>
#include <utility>

#include "src/member/services/own_services.h"
#include "src/member/services/service_table.h"
#include "src/model/service_reasons.h"
#include "src/runtime/event_log.h"

namespace muster::member {
namespace {

using model::Phase;
using model::ServiceStatus;

void LogExpiredRegistration(const model::ServiceDirectory::Order& order) {
  runtime::LogInfo(runtime::LogLine()
                       .Add("event", "service.deregistered")
                       .Add("service", order.key().ToString())
                       .Add("deregister_after", FormatDuration(order.deregister_after))
                       .text());
}

}  // namespace

Lifecycle::Downtime OwnServices::DowntimeOf(const Key& key) const {
  // The host's announced downtime does not apply to an instance that has already ended.
  if (is_away_ && !services_.at(key).is_gone()) return Lifecycle::Downtime::kAway;
  return maintenance_.Covers(key) ? Lifecycle::Downtime::kMaintenance : Lifecycle::Downtime::kNone;
}

void OwnServices::SetAway(bool is_away) {
  if (std::exchange(is_away_, is_away) == is_away || services_.empty()) return;
  for (auto& [key, own] : services_) {
    if (is_away || own.is_gone()) continue;
    own.life.EndAway(host_->Now() + own.order.start_period, !own.order.check.empty());
  }
  Changed(true);
}

void OwnServices::BeginLife(Own* own) const {
  own->life.Begin(host_->Now() + own->order.start_period,
                  own->awaits_report() || !own->order.check.empty());
}

Lifecycle OwnServices::LifeOfNew(const Key& key) {
  if (const auto former = former_holders_.extract(key)) {
    Lifecycle life;
    if (former.mapped()) life.SetWasUp();
    return life;
  }
  Lifecycle* latest = nullptr;
  for (auto& [other, own] : services_) {
    if (other.name != key.name || !own.life.has_crashed()) continue;
    if (latest == nullptr || own.life.crashed_at() > latest->crashed_at()) latest = &own.life;
  }
  return latest == nullptr ? Lifecycle() : latest->HandOver();
}

bool OwnServices::IsUnused(const Key& key, const Own& own) const {
  return !own.life.was_up() || own.life.phase(DowntimeOf(key)) == Phase::kStopped;
}

Service OwnServices::Publish(const Key& key, const Own& own) const {
  Service service = own.order.ToInstance(own.since);
  service.condition = own.life.condition(DowntimeOf(key));
  if (service.status != ServiceStatus::kDown) {
    service.condition.phase.reset();
    if (own.drain_until_checked) {
      service.status = ServiceStatus::kDraining;
      service.reason = *own.drain_until_checked;
    }
    maintenance_.Show(&service);
    return service;
  }
  // `muster run` reports a graceful stop just before it disconnects.
  const bool is_ending = own.owner == Owner::kProgram && model::KindOfReason(service.reason) ==
                                                             model::ReasonKind::kStoppedApplication;
  if (own.is_gone() ? own.life.has_crashed() : !is_ending) {
    service.listing = model::Listing::kStays;
    return service;
  }
  // Publishing the phase of an ended instance forces the full service set to be sent instead of a
  // patch, so omit the phase if other members can derive it from the reason.
  const std::optional<Phase> phase = service.condition.phase;
  const bool is_implied = phase == model::PhaseOfReason(service.reason, false) &&
                          phase == model::PhaseOfReason(service.reason, own.has_drained);
  service.condition = {.phase = is_implied ? std::nullopt : phase};
  return service;
}

TimePoint OwnServices::ExpiryOf(const Own& own) const {
  if (own.life.has_crashed()) return own.life.crashed_at() + options_.forget_after;
  if (own.is_gone()) return own.since + ServiceTable::kDownFor;
  // An instance does not expire before its first health check, because it may have recovered while
  // the agent was not running.
  const bool is_down = own.order.status == ServiceStatus::kDown && !own.is_unchecked();
  if (!is_down || own.order.deregister_after == Duration::Zero()) return TimePoint::Never();
  return own.since + own.order.deregister_after;
}

void OwnServices::NotePhases() {
  for (auto& [key, own] : services_) {
    const Phase phase = own.life.phase(DowntimeOf(key));
    own.has_drained |= phase == Phase::kDraining || phase == Phase::kStopped;
    if (phase != Phase::kBroken) continue;
    own.failures.MarkAsOutage();
    if (own.is_logged_as_planned) LogBroken(&own, "it is still down after a planned stop");
  }
}

void OwnServices::ScheduleTimer() {
  TimePoint next = std::min(seek_at_, give_up_at_);
  for (const auto& [key, own] : services_) next = std::min({next, ExpiryOf(own), own.life.next()});
  host_->WakeAt(next, [this] { HandleTimer(); });
}

void OwnServices::HandleTimer() {
  const TimePoint now = host_->Now();
  const ServiceSet before = set();
  if (now >= seek_at_) SeekPrograms();
  if (now >= give_up_at_) EndPatience();
  for (auto it = services_.begin(); it != services_.end();) {
    auto& [key, own] = *it;
    const bool was_starting = own.life.phase(DowntimeOf(key)) == Phase::kStarting;
    own.life.Run(now);
    if (was_starting && own.life.phase() == Phase::kBroken) {
      LogBroken(&own, "it has not come up within its start period");
    }
    if (now < ExpiryOf(own)) {
      ++it;
      continue;
    }
    if (!own.is_gone()) {
      LogExpiredRegistration(own.order);
      maintenance_.End(key);
    }
    it = services_.erase(it);
  }
  if (set() == before) return ScheduleTimer();
  Changed(services_.size() != before.size());
}

}  // namespace muster::member
