// The part of OwnServices that saves the instances, and restores them when the agent starts.

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/strings.h"
#include "src/member/services/error_codes.h"
#include "src/member/services/own_services.h"
#include "src/model/error_codes.h"
#include "src/model/json.h"
#include "src/model/service_fields.h"
#include "src/model/service_reasons.h"
#include "src/runtime/checks/check_command.h"
#include "src/runtime/event_log.h"

namespace muster::member {
namespace {

using model::kUnchecked;
using model::Phase;
using model::ServiceStatus;

constexpr std::array<const char*, 3> kOwnerNames = {"config", "api", "program"};  // by Owner

// Returns the index of `name` in `names`, or the size of `names` if it is not there.
template <typename Names>
size_t PositionOf(const std::string& name, const Names& names) {
  return static_cast<size_t>(std::find(names.begin(), names.end(), name) - names.begin());
}

void LogDropped(const model::ServiceKey& key, std::string_view why) {
  runtime::LogWarning(runtime::LogLine()
                          .Add("event", "service.dropped")
                          .Add("service", key.ToString())
                          .Add("detail", why)
                          .text());
}

// Whether versions before 0.10.0 would misread an entry with these `values`.
bool NeedsExtendedFile(const model::ServiceDirectory::Order& order, const model::Json& values) {
  // Older agents preserve an entry that they reject, but only in services.json.
  if (runtime::IsUnknownToOlderAgents(order.check)) return false;
  return runtime::IsNewKindOfCheck(order.check, order.check_options) ||
         std::ranges::any_of(model::ServiceFields(), [&values](const model::ServiceField& field) {
           return field.since != nullptr && values.contains(field.json_key());
         });
}

}  // namespace

[[gnu::cold]] void OwnServices::Start(const std::vector<ServiceSettings>& configured,
                                      const SavedServices& saved, bool is_same_run) {
  for (const ServiceSettings& each : configured) {
    Own& own = services_[each.order.key()];
    own.order = each.order;
    own.owner = Owner::kConfig;
    SetStatus(&own, ServiceStatus::kDown, kUnchecked);
    BeginLife(&own);
  }
  maintenance_ = Maintenance(saved.maintenance);
  for (const ServiceSettings& each : configured) EndMaintenanceOfUser(each.order.key());
  const SavedLifecycles lifecycles = saved.lifecycles.value_or(SavedLifecycles());
  // An instance that was registered again during a rollback has two entries. The first one that is
  // restored wins, and that must be the one that the older agent could read.
  for (const bool is_unknown : {false, true}) {
    for (const SavedServices::Entry& entry : saved.services) {
      if (runtime::IsUnknownToOlderAgents(entry.check) != is_unknown) continue;
      Restore(entry, lifecycles, is_same_run);
    }
  }
  for (auto& [key, own] : services_) {
    BeginCheck(key, &own);
    was_away_ = was_away_ || (own.is_awaited && lifecycles.was_away);
  }
  AwaitHolders();
  // Remove the registrations of the previous agent's clients from the saved files, or
  // `muster restart` would restore them as up.
  if (!services_.empty() || !former_holders_.empty()) Changed(false);
}

[[gnu::cold]] void OwnServices::Restore(const SavedServices::Entry& entry,
                                        const SavedLifecycles& lifecycles, bool is_same_run) {
  const size_t owner = PositionOf(entry.owner, kOwnerNames);
  const size_t status = PositionOf(entry.status, kStatusNames);
  Order order(Key{entry.name, static_cast<uint16_t>(entry.port)});
  order.tags = entry.tags;
  order.every = Duration::Millis(entry.every_ms);
  order.weight = WeightOf(entry.weight);
  order.deregister_after =
      Duration::Millis(std::max<int64_t>(entry.deregister_after_ms.value_or(0), 0));
  model::Json values = model::ToJson(entry);
  values.erase("weight");  // a saved weight is clamped, not rejected
  const absl::Status read = model::ReadServiceFields(values, model::CheckSource::kApi, &order);
  // A service from the config file needs no validation, because its saved settings are not used.
  absl::Status valid = owner == static_cast<size_t>(Owner::kConfig)
                           ? absl::OkStatus()
                           : CheckOrder(order, runtime::CheckSource::kApi);
  if (!read.ok() || order.port != entry.port || owner == kOwnerNames.size()) {
    valid = Error(errors::kBadService, "this version of Muster cannot read it");
  }
  const Key key = order.key();
  const auto known = services_.find(key);
  const bool is_configured = known != services_.end();
  const bool is_program = owner == static_cast<size_t>(Owner::kProgram);
  if (is_program && !is_same_run && !entry.failed_us) {
    former_holders_[key] = std::ranges::count(lifecycles.never_up, key.ToString()) == 0;
    return;
  }
  if (owner == static_cast<size_t>(Owner::kConfig) && !is_configured) return;
  // Skip a crash that has expired, because it would be published and then removed immediately.
  if (entry.failed_us && FromSavedTime(*entry.failed_us) + options_.forget_after <= host_->Now()) {
    return;
  }
  // If the config file now declares the service, discard its saved API registration.
  const bool is_of_file = is_configured && known->second.owner == Owner::kConfig;
  if (is_of_file && owner != static_cast<size_t>(Owner::kConfig)) return;
  if (is_configured && known->second.order.check != entry.check) return;
  if (!is_configured && runtime::RunsCommand(entry.check)) {
    return LogDropped(key, "its health check is a command that is not in the config file");
  }
  if (valid.ok() && !is_configured) valid = MakeRoom();
  if (!valid.ok()) {
    // Preserve the rejected entry in services.json, unless older versions would misread it there.
    if (!entry.json.empty() && !entry.is_extended) unread_.push_back(entry.json);
    return LogDropped(key, ToStd(valid.message()));
  }

  Own& own = services_[key];
  if (!is_configured) {
    own.order = std::move(order);
    own.owner = static_cast<Owner>(owner);
    own.is_awaited = is_program && !entry.failed_us;
  }
  own.json = entry.json;
  const bool is_known = status < kStatusNames.size() && (is_same_run || own.order.check.empty());
  SetStatus(&own, is_known ? static_cast<ServiceStatus>(status) : ServiceStatus::kDown,
            is_known ? entry.reason : kUnchecked);
  // The saved timestamp is valid only if the saved status was restored, too.
  const bool has_same_status = static_cast<size_t>(own.order.status) == status;
  own.since = has_same_status ? FromSavedTime(entry.since_us) : host_->Now();
  RestoreLife(entry, lifecycles, &own);
}

[[gnu::cold]] void OwnServices::RestoreLife(const SavedServices::Entry& entry,
                                            const SavedLifecycles& lifecycles, Own* own) const {
  constexpr auto kNoDowntime = Lifecycle::Downtime::kNone;
  const auto is_among = [name = own->order.key().ToString()](const auto& names) {
    return std::ranges::count(names, name) > 0;
  };
  const Order& order = own->order;
  Lifecycle& life = own->life;
  BeginLife(own);
  if (!is_among(lifecycles.never_up)) life.SetWasUp();
  if (lifecycles.was_away) life.SetReturning();
  if (own->is_gone() && entry.failed_us) {
    life.End(FromSavedTime(*entry.failed_us), true, kNoDowntime);
    return life.Run(host_->Now());
  }
  // A saved successful health check does not end the start period, because an agent in a container
  // cannot tell whether the application was restarted with it.
  const bool is_down = order.status == ServiceStatus::kDown;
  if (!is_down && !order.check.empty()) return;
  if (is_down && model::KindOfReason(order.reason) == model::ReasonKind::kNoResultYet) return;
  if (is_down && is_among(lifecycles.stopped)) return life.SetPhase(Phase::kStopped);
  if (is_down && (lifecycles.was_away || is_among(lifecycles.starting))) return;
  life.Reported(host_->Now(), order.status, order.reason, kNoDowntime);
}

TimePoint OwnServices::FromSavedTime(int64_t unix_us) const {
  const Duration age = Duration::Micros(host_->UnixMicros()) - Duration::Micros(unix_us);
  return host_->Now() - std::max(age, Duration::Zero());
}

SavedServices OwnServices::saved() const {
  SavedServices saved;
  const auto is_awaited = [](const auto& each) { return each.second.is_awaited; };
  SavedLifecycles lifecycles = {
      .was_away = is_away_ || (was_away_ && std::ranges::any_of(services_, is_awaited))};
  saved.saved_us = host_->UnixMicros();
  const int64_t offset_us = saved.saved_us - host_->Now().micros();
  for (const auto& [key, own] : services_) {
    const bool has_crashed = own.life.has_crashed();
    if (own.is_gone() && !has_crashed) continue;
    Order order = own.order;
    // Save a crashed instance without its health check, because another process may reuse the port.
    if (has_crashed) {
      order.check.clear();
      order.check_options = {};
    }
    if (own.drain_until_checked) {
      order.status = ServiceStatus::kDown;
      order.reason = kUnchecked;
    }
    // With a saved `down`, 1.0.0 would keep it down if its holder reconnects without a status.
    if (own.awaits_report() && order.check.empty()) {
      order.status = ServiceStatus::kUp;
      order.reason.clear();
    }
    SavedServices::Entry entry = {order.name,
                                  order.port,
                                  kOwnerNames[static_cast<size_t>(own.owner)],
                                  order.check,
                                  order.every.millis(),
                                  kStatusNames[static_cast<size_t>(order.status)],
                                  order.reason,
                                  own.since.micros() + offset_us,
                                  order.tags};
    const model::Json values = model::WriteServiceFields(order);
    model::ReadJson(values, &entry);
    entry.json = has_crashed && !own.order.check.empty() ? "" : own.json;
    if (has_crashed) entry.failed_us = own.life.crashed_at().micros() + offset_us;
    if (order.deregister_after != Duration::Zero()) {
      entry.deregister_after_ms = order.deregister_after.millis();
    }
    // Version 0.1.0 rejects the whole file if an entry has `failed_us`, so crashes are saved in the
    // extended file.
    entry.is_extended = has_crashed || NeedsExtendedFile(order, values);
    saved.services.push_back(std::move(entry));

    if (!own.life.was_up()) lifecycles.never_up.push_back(key.ToString());
    if (own.life.phase() == Phase::kStarting) lifecycles.starting.push_back(key.ToString());
    // ClearStatusesAfterDowntime() looks for these among the stopped instances.
    const bool may_stop = order.status == ServiceStatus::kUp && (is_away_ || own.awaits_report());
    if (may_stop || own.life.phase() == Phase::kStopped) {
      lifecycles.stopped.push_back(key.ToString());
    }
  }
  if (!saved.services.empty() && lifecycles != SavedLifecycles()) {
    saved.lifecycles = std::move(lifecycles);
  }
  saved.unread = unread_;
  saved.maintenance = maintenance_.state();
  return saved;
}

}  // namespace muster::member
