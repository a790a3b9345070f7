#include "src/member/services/own_services.h"

#include <algorithm>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/member/services/error_codes.h"
#include "src/member/services/service_doctor.h"
#include "src/model/error_codes.h"
#include "src/model/service_fields.h"
#include "src/model/service_reasons.h"
#include "src/runtime/checks/check_command.h"
#include "src/runtime/checks/error_codes.h"
#include "src/runtime/event_log.h"

namespace muster::member {
namespace {

using model::kUnchecked;
using model::ServiceStatus;

constexpr char kDisconnected[] = "the process that registered it disconnected";
constexpr char kNotReconnected[] = "the process that registered it did not reconnect";

std::string TextOf(const model::ServiceDirectory::Order& order) { return order.key().ToString(); }

Error InConfigFile(const std::string& service, std::string remedy) {
  return {errors::kServiceInConfig, service + " is a [[service]] in the config file of this agent",
          std::move(remedy)};
}

// The commands of 0.9.0 look for "GET ".
Error NoSuchService(const model::ServiceKey& key) {
  return {errors::kNoSuchService, "this host has no service " + key.ToString(),
          "GET /v1/services lists the services"};
}

const ServiceSettings* FindConfigured(const std::vector<ServiceSettings>& configured,
                                      const model::ServiceKey& key) {
  const auto found =
      std::ranges::find(configured, key, [](const auto& each) { return each.order.key(); });
  return found == configured.end() ? nullptr : &*found;
}

void LogReplaced(const std::string& service) {
  runtime::LogWarning(runtime::LogLine()
                          .Add("event", "service.replaced")
                          .Add("service", service)
                          .Add("detail",
                               "its process has registered it again with different tags or a "
                               "different weight, which replace the previous values")
                          .text());
}

void LogMaintenance(const std::string& service, bool has_begun) {
  runtime::LogInfo(runtime::LogLine()
                       .Add("event", has_begun ? "maintenance.begun" : "maintenance.ended")
                       .Add("service", service)
                       .text());
}

}  // namespace

void OwnServices::MoveTo(const Address& address) {
  options_.address = address;
  for (auto& [key, own] : services_) {
    if (own.check != nullptr) own.check->MoveTo(Where(key));
  }
}

Address OwnServices::Where(const Key& key) const {
  return (key.ip.is_set() ? key.ip : options_.address).WithPort(key.port);
}

void OwnServices::AwaitHolders() {
  bool is_anybody_awaited = false;
  for (auto& [key, own] : services_) {
    if (std::exchange(own.holder, 0) != 0) own.is_awaited = true;
    is_anybody_awaited = is_anybody_awaited || own.is_awaited;
  }
  if (!is_anybody_awaited) return;
  seek_at_ = host_->Now() + Duration::Millis(kSeekAfterMs);
  give_up_at_ = TimePoint::Never();
  ScheduleTimer();
}

void OwnServices::SeekPrograms() {
  seek_at_ = TimePoint::Never();
  give_up_at_ = host_->Now() + Duration::Millis(kComeBackMs - kSeekAfterMs);
  for (auto& [key, own] : services_) {
    if (!own.is_awaited || own.check != nullptr) continue;
    own.check = host_->StartCheck(runtime::CheckTarget(), Where(key), own.order.every,
                                  [this, key = key](const runtime::CheckResult& result) {
                                    if (result.kind != runtime::CheckResult::Kind::kRefused) return;
                                    EndProgram(&services_.at(key));
                                    Changed(false);
                                  });
  }
}

void OwnServices::EndPatience() {
  give_up_at_ = TimePoint::Never();
  for (auto& [key, own] : services_) {
    if (own.is_awaited) EndProgram(&own);
  }
  was_away_ = false;
}

// ---- Users ----

std::optional<OwnServices::Order> OwnServices::FindOrder(const model::ServiceKey& key) const {
  const auto found = services_.find(key);
  if (found == services_.end() || found->second.is_gone()) return std::nullopt;
  Order order = found->second.order;
  order.is_held = found->second.owner == Owner::kProgram;
  order.awaits_check = found->second.drain_until_checked.has_value();
  // A holder that reconnects without a status keeps the one that it last reported.
  if (found->second.awaits_report()) {
    order.status = ServiceStatus::kUp;
    order.reason.clear();
  }
  if (found->second.owner == Owner::kConfig) {
    order.check.clear();  // it can hold a password
    order.check_options = {};
  }
  return order;
}

std::vector<model::ServiceKey> OwnServices::FindKeys(const std::string& name, uint16_t port) const {
  std::vector<Key> keys;
  for (const auto& [key, own] : services_) {
    if (key.name == name && (port == 0 || key.port == port)) keys.push_back(key);
  }
  return keys;
}

// Those whose process has exited give way to new ones.
size_t OwnServices::CountOwn() const {
  return static_cast<size_t>(
      std::ranges::count_if(services_, [](const auto& each) { return !each.second.is_gone(); }));
}

absl::Status OwnServices::CheckFromApi(const Order& order) const {
  for (const std::string& check : runtime::SplitChecks(order.check)) {
    if (!runtime::RunsCommand(check)) continue;
    return Error(errors::kBadCheck,
                 absl::StrCat("check '", check.substr(0, 100),
                              "' is a command, and the agent runs commands only for a [[service]] "
                              "of its config file"),
                 "write tcp, http:/PATH or https:/PATH, or use 'muster run --check'");
  }
  MUSTER_RETURN_IF_ERROR(model::CheckServiceIp(order.ip, options_.address));
  MUSTER_RETURN_IF_ERROR(CheckOrder(order, runtime::CheckSource::kApi));
  if (order.check.empty()) return absl::OkStatus();
  MUSTER_ASSIGN_OR_RETURN(
      const runtime::CheckTarget target,
      runtime::ParseCheck(order.check, order.check_options, runtime::CheckSource::kApi));
  return runtime::CheckReach(target, Where(order.key()).WithPort(0));
}

absl::Status OwnServices::Put(const Order& order, Holder holder) {
  MUSTER_RETURN_IF_ERROR(CheckFromApi(order));
  const Key key = order.key();
  const auto known = services_.find(key);
  const bool is_known = known != services_.end();
  if (!is_known) {
    MUSTER_RETURN_IF_ERROR(MakeRoom());
  } else if (known->second.owner == Owner::kConfig) {
    return InConfigFile(TextOf(order), "change it there, or use another name or port");
  } else if (holder != 0 && known->second.owner == Owner::kApi &&
             order.status == ServiceStatus::kDown &&
             (order.is_overdue ||
              model::KindOfReason(order.reason) == model::ReasonKind::kFailedApplication)) {
    // `muster run` reports an application that never came up.
    return Error(errors::kServiceHeld,
                 TextOf(order) + " is registered through the API, and " +
                     "a failed start does not replace it",
                 "deregister it first, or use another name or port");
  } else if (const Holder other = known->second.holder;
             holder != 0 && other != 0 && other != holder) {
    const ServiceStatus status = known->second.order.status;
    return Error(errors::kServiceHeld,
                 absl::StrCat("another process has registered ", TextOf(order), ", which has been ",
                              kStatusNames[static_cast<size_t>(status)], " for ",
                              FormatDuration(host_->Now() - known->second.since)),
                 status == ServiceStatus::kDraining
                     ? "wait until that process has exited"
                     : "stop that process, or use another name or port");
  }

  Own& own = services_[key];
  const bool is_new = !is_known || own.is_gone();
  if (!is_known) own.life = LifeOfNew(key);
  if (is_new) own.since = TimePoint();  // the downtime of its predecessor does not count
  if (holder != 0 && own.is_awaited &&
      (own.order.tags != order.tags || own.order.weight != order.weight)) {
    LogReplaced(TextOf(order));
  }
  const bool returns_from_downtime = own.is_awaited && was_away_;
  const bool has_new_check = TakeOrder(&own, order) || own.is_awaited;
  if (holder != 0) {
    own.owner = Owner::kProgram;
    own.holder = holder;
    own.is_awaited = false;
  } else if (is_new) {
    own.owner = Owner::kApi;
  }
  if (holder != 0 || is_new) own.holder_check.clear();
  if (is_new) BeginLife(&own);
  if (is_new || has_new_check) BeginCheck(key, &own);
  if (order.check.empty()) {
    const bool has_changed = SetStatus(&own, order.status, order.reason);
    // A repeated report of an outage does not end the start period after planned downtime.
    if (has_changed || order.status != ServiceStatus::kDown) {
      own.life.Reported(host_->Now(), order.status, order.reason, DowntimeOf(key));
    }
    if (order.is_overdue && order.status == ServiceStatus::kDown) own.life.SetOverdue();
    if (has_changed) LogStatus(&own);
  } else if (is_new) {
    SetStatus(&own, ServiceStatus::kDown, kUnchecked);
  }
  Changed(is_new || returns_from_downtime || own.owner == Owner::kApi);
  return absl::OkStatus();
}

bool OwnServices::TakeOrder(Own* own, const Order& order) {
  const Order before = std::exchange(own->order, order);
  own->json.clear();
  own->order.status = before.status;
  own->order.reason = before.reason;
  own->order.is_overdue = false;
  return before.check != order.check || before.every != order.every ||
         before.failures != order.failures || before.check_options != order.check_options;
}

absl::Status OwnServices::MakeRoom() {
  if (services_.size() < model::ServiceDirectory::kPerHostMax) return absl::OkStatus();
  // Of the instances whose process has disconnected, drop the one that would expire first.
  const auto gone = std::ranges::min_element(services_, {}, [this](const auto& each) {
    return each.second.is_gone() ? ExpiryOf(each.second) : TimePoint::Never();
  });
  if (!gone->second.is_gone()) {
    return Error(errors::kTooManyServices,
                 absl::StrCat("this host already has ", services_.size(),
                              " services, and that is the limit"),
                 RemedyForLimit());
  }
  services_.erase(gone);
  return absl::OkStatus();
}

// Names the instances that have been down longest.
[[gnu::cold]] std::string OwnServices::RemedyForLimit() const {
  bool are_all_configured = true;
  std::vector<std::pair<TimePoint, std::string>> down;
  for (const auto& [key, own] : services_) {
    if (own.owner == Owner::kConfig) continue;
    are_all_configured = false;
    if (own.order.status == ServiceStatus::kDown) down.emplace_back(own.since, key.ToString());
  }
  if (are_all_configured) {
    return "remove a [[service]] from the config file, and run 'muster reload'";
  }
  const char* const action = ", and stop its process or run 'muster deregister NAME:PORT'";
  if (down.empty()) return absl::StrCat("choose one in 'muster services'", action);
  std::sort(down.begin(), down.end());
  std::string names;
  for (size_t i = 0; i < down.size() && i < kDownServicesNamed; ++i) {
    absl::StrAppend(&names, i == 0 ? "" : ", ", down[i].second);
  }
  if (down.size() > kDownServicesNamed) {
    absl::StrAppend(&names, " and ", down.size() - kDownServicesNamed, " more");
  }
  return absl::StrCat("choose an instance that is down (", names, ")", action);
}

void OwnServices::Release(const model::ServiceKey& key, Holder holder) {
  const auto found = services_.find(key);
  if (found == services_.end() || found->second.holder != holder) return;
  EndProgram(&found->second);
  Changed(true);
}

void OwnServices::EndProgram(Own* own) {
  own->holder = 0;
  const bool was_down = own->order.status == ServiceStatus::kDown && !own->awaits_report();
  const bool was_awaited = std::exchange(own->is_awaited, false);
  EndCheck(own);
  // While the agent was not running, a holder could not announce its stop.
  const bool announces_stop =
      !was_awaited && (own->order.announces_stop || !own->order.check.empty());
  const bool has_stopped_while_away = is_away_ || (was_awaited && was_away_);
  own->life.End(host_->Now(), announces_stop,
                has_stopped_while_away ? Lifecycle::Downtime::kAway : DowntimeOf(own->order.key()));
  // It may have said why it ends.
  if (was_down) return;
  SetStatus(own, ServiceStatus::kDown, was_awaited ? kNotReconnected : kDisconnected);
  LogStatus(own);
}

absl::Status OwnServices::Remove(const model::ServiceKey& key) {
  const auto found = services_.find(key);
  const std::string service = key.ToString();
  if (found == services_.end()) return NoSuchService(key);
  if (found->second.owner == Owner::kConfig) {
    return InConfigFile(service, "remove it there, and run 'muster reload'")
        .WithKind(errors::Kind::kFailedPrecondition);
  }
  // Otherwise it would run on, and its next word would register it again.
  if (found->second.owner == Owner::kProgram && !found->second.is_gone()) {
    return Error(errors::kServiceHeld, "a running process has registered " + service,
                 "stop that process, which deregisters the service immediately")
        .WithKind(errors::Kind::kFailedPrecondition);
  }
  const bool is_unused = IsUnused(key, found->second);
  maintenance_.End(key);
  services_.erase(found);
  Changed(true);
  if (is_unused) options_.removed_unused(key.name);
  return absl::OkStatus();
}

absl::Status OwnServices::SetMaintenance(const model::ServiceKey& key,
                                         const std::optional<Maintenance::Request>& request) {
  const bool was_out = maintenance_.state().services.contains(key);
  if (!services_.contains(key) && !was_out) return NoSuchService(key);
  Maintenance changed = maintenance_;
  if (request) {
    MUSTER_RETURN_IF_ERROR(changed.Begin(key, *request));
  } else {
    changed.End(key);
  }
  if (was_out != request.has_value()) LogMaintenance(key.ToString(), !was_out);
  TakeMaintenance(std::move(changed));
  return absl::OkStatus();
}

absl::Status OwnServices::SetMaintenanceOfAll(const std::optional<std::string>& reason) {
  const bool was_out = maintenance_.state().of_all.has_value();
  Maintenance changed = maintenance_;
  MUSTER_RETURN_IF_ERROR(changed.SetForAll(reason));
  if (was_out != reason.has_value()) LogMaintenance("*", !was_out);
  TakeMaintenance(std::move(changed));
  return absl::OkStatus();
}

void OwnServices::TakeMaintenance(Maintenance changed) {
  for (auto& [key, own] : services_) {
    if (changed.Covers(key) == maintenance_.Covers(key)) continue;
    const bool is_up = own.order.status == ServiceStatus::kUp;
    if (is_up) own.since = host_->Now();
    if (changed.Covers(key) || own.order.check.empty() || own.is_gone()) continue;
    // The application may have been replaced since its last result.
    if (is_up) own.drain_until_checked = Publish(key, own).reason;
    BeginLife(&own);
    BeginCheck(key, &own);
  }
  maintenance_ = std::move(changed);
  Changed(true);
}

void OwnServices::EndMaintenanceOfUser(const Key& key) {
  if (!maintenance_.EndUnlessByOperator(key)) return;
  runtime::LogWarning(runtime::LogLine()
                          .Add("event", "maintenance.ended")
                          .Add("service", key.ToString())
                          .Add("detail",
                               "it is now a [[service]] in the config file, so maintenance "
                               "requires the 'operate' permission")
                          .text());
}

std::vector<model::ServiceKey> OwnServices::KeysInMaintenance() const {
  std::vector<Key> keys;
  for (const auto& [key, request] : maintenance_.state().services) keys.push_back(key);
  return keys;
}

ServiceSet OwnServices::set() const {
  ServiceSet set;
  for (const auto& [key, own] : services_) set.push_back(Publish(key, own));
  return set;
}

void OwnServices::Changed(bool is_urgent) {
  NotePhases();
  ScheduleTimer();
  options_.changed(is_urgent);
}

// ---- A reload ----

absl::Status OwnServices::CanConfigure(const std::vector<ServiceSettings>& configured) const {
  size_t others = 0;
  for (const auto& [key, own] : services_) {
    if (own.owner == Owner::kConfig || own.is_gone()) continue;
    const ServiceSettings* const same = FindConfigured(configured, key);
    if (same == nullptr) ++others;
    if (same == nullptr || own.owner != Owner::kProgram) continue;
    return Error(errors::kServiceHeld, "bad [[service]], " + same->config.place.Long(0),
                 "a running process has registered " + key.ToString(),
                 "stop that process, or use another name or port");
  }
  if (configured.size() + others <= model::ServiceDirectory::kPerHostMax) return absl::OkStatus();
  return Error(errors::kTooManyServices,
               "no room for [[service]], " + configured.back().config.place.Long(0),
               absl::StrCat("this host would have ", configured.size() + others,
                            " services, and the limit is ", model::ServiceDirectory::kPerHostMax),
               "remove those that no other host needs");
}

void OwnServices::Configure(const std::vector<ServiceSettings>& configured) {
  const ServiceSet before = set();
  std::vector<std::string> unused;
  for (auto it = services_.begin(); it != services_.end();) {
    const bool is_removed =
        it->second.owner == Owner::kConfig && FindConfigured(configured, it->first) == nullptr;
    if (is_removed && IsUnused(it->first, it->second)) unused.push_back(it->first.name);
    it = is_removed ? services_.erase(it) : std::next(it);
  }
  for (const ServiceSettings& each : configured) {
    const Key key = each.order.key();
    const bool is_new = !services_.contains(key);
    if (is_new) MakeRoom().IgnoreError();  // CanConfigure() has counted
    EndMaintenanceOfUser(key);
    Own& own = services_[key];
    if (is_new) own.life = LifeOfNew(key);
    const bool was_gone = own.is_gone();
    const bool was_configured = std::exchange(own.owner, Owner::kConfig) == Owner::kConfig;
    if (TakeOrder(&own, each.order) || !was_configured) BeginCheck(key, &own);
    if (is_new || was_gone) BeginLife(&own);
    if (is_new) SetStatus(&own, ServiceStatus::kDown, kUnchecked);
  }
  if (!configured.empty() || set() != before) Changed(true);
  for (const std::string& name : unused) options_.removed_unused(name);
}

// ---- Checks ----

void OwnServices::BeginCheck(const Key& key, Own* own) {
  EndCheck(own);
  if (own->order.check.empty()) return;
  runtime::CheckTarget target =
      *runtime::ParseCheck(own->order.check, own->order.check_options, own->source());
  if (own->order.failures != 0) target.failures = own->order.failures;
  target.SetService(key.name, key.ip.is_set());
  own->check = host_->StartCheck(
      std::move(target), Where(key), own->order.every,
      [this, key](const runtime::CheckResult& result) { HandleResult(key, result); });
  own->check->OnBody([this, key](const std::string& body) { HandleBody(key, body); });
}

void OwnServices::EndCheck(Own* own) {
  own->result.reset();
  own->check.reset();
}

void OwnServices::HandleResult(const Key& key, const runtime::CheckResult& result) {
  Own& own = services_.at(key);  // its check ends before it does
  const Service before = Publish(key, own);
  if (own.drain_until_checked) own.since = host_->Now();
  own.life.Checked(host_->Now(), result.is_well(), DowntimeOf(key));
  const bool has_changed =
      SetStatus(&own, result.is_well() ? ServiceStatus::kUp : ServiceStatus::kDown, result.reason);
  // The cause can change while the reason stays.
  const bool had_result = std::exchange(own.result, result).has_value();
  NoteResult(&own);
  if (!has_changed && had_result && Publish(key, own) == before) return;
  // A service can be down from the last run on, whose log may be gone.
  if (has_changed || !result.is_well()) LogStatus(&own);
  if (has_changed || Publish(key, own) != before) return Changed(false);
  ScheduleTimer();
}

bool OwnServices::SetStatus(Own* own, ServiceStatus status, std::string reason) const {
  own->drain_until_checked.reset();
  reason = status == ServiceStatus::kDown ? Clean(std::move(reason)) : "";
  const bool is_first = own->since == TimePoint();
  if (!is_first && own->order.status == status && own->order.reason == reason) return false;
  if (is_first || own->order.status != status) own->since = host_->Now();
  own->order.status = status;
  own->order.reason = std::move(reason);
  if (model::KindOfReason(own->order.reason) == model::ReasonKind::kNoResultYet ||
      own->order.reason.empty()) {
    own->failures.Recover();
  } else {
    own->failures.Fail(host_->Now(), own->order.reason);
  }
  return true;
}

void OwnServices::Close() {
  host_->Close();
  for (auto& [key, own] : services_) EndCheck(&own);
}

}  // namespace muster::member
