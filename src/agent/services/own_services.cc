#include "src/agent/services/own_services.h"

#include <glog/logging.h>

#include <algorithm>
#include <array>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/agent/services/service_table.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {
namespace {

using api::ServiceStatus;

constexpr std::array<const char*, 3> kOwnerNames = {"config", "api", "program"};  // by Owner
constexpr char kUnchecked[] = "not checked yet";
constexpr char kGone[] = "the program is gone";

// The position of a name in its list; its size if it is not there.
template <typename Names>
size_t PositionOf(const std::string& name, const Names& names) {
  return static_cast<size_t>(std::find(names.begin(), names.end(), name) - names.begin());
}

std::string TextOf(const api::ServiceDirectory::Order& order) {
  return absl::StrCat(order.name, ":", order.port);
}

// Other members get it, and show it on terminals.
std::string Clean(std::string reason) {
  reason.resize(std::min(reason.size(), kReasonBytesMax));
  std::replace_if(
      reason.begin(), reason.end(),
      [](char c) { return static_cast<uint8_t>(c) < ' ' || c == 0x7f; }, '?');
  return reason;
}

void LogDropped(const std::string& service, std::string_view why) {
  LOG(WARNING) << runtime::LogLine()
                      .Add("event", "service.dropped")
                      .Add("service", service)
                      .Add("detail", why)
                      .text();
}

}  // namespace

// ---- The last run ----

void OwnServices::Start(const std::vector<ServiceSettings>& configured, const SavedServices& saved,
                        bool is_same_run) {
  for (const ServiceSettings& each : configured) {
    Own& own = services_[{each.order.name, each.order.port}];
    own.order = each.order;
    own.owner = Owner::kConfig;
    SetStatus(&own, ServiceStatus::kDown, kUnchecked);
  }
  for (const SavedServices::Entry& entry : saved.services) Restore(entry, is_same_run);
  for (auto& [key, own] : services_) BeginCheck(key, &own);
  AwaitHolders();
  if (!services_.empty()) Changed(false);
}

void OwnServices::Restore(const SavedServices::Entry& entry, bool is_same_run) {
  const size_t owner = PositionOf(entry.owner, kOwnerNames);
  const size_t status = PositionOf(entry.status, kStatusNames);
  Order order;
  order.name = entry.name;
  order.port = static_cast<uint16_t>(entry.port);
  order.tags = entry.tags;
  order.check = entry.check;
  order.every = Duration::Millis(entry.every_ms);
  absl::Status valid = CheckOrder(order);
  if (order.port != entry.port || owner == kOwnerNames.size()) {
    valid = absl::InvalidArgumentError("this version of Muster does not understand it");
  }
  const Key key = {order.name, order.port};
  const auto known = services_.find(key);
  const bool is_configured = known != services_.end();
  const bool is_program = owner == static_cast<size_t>(Owner::kProgram);
  if (is_program && !is_same_run) return;
  if (owner == static_cast<size_t>(Owner::kConfig) && !is_configured) return;
  // What a caller of the API has said of it is nothing to a service of the config file.
  const bool is_of_file = is_configured && known->second.owner == Owner::kConfig;
  if (is_of_file && owner != static_cast<size_t>(Owner::kConfig)) return;
  if (is_configured && known->second.order.check != entry.check) return;
  if (!is_configured && entry.check.starts_with("exec:")) {
    return LogDropped(TextOf(order),
                      "its check is a command, and the config file does not have it");
  }
  if (valid.ok() && !is_configured) valid = MakeRoom();
  if (!valid.ok()) {
    if (!entry.json.empty()) unread_.push_back(entry.json);
    return LogDropped(TextOf(order), ToStd(valid.message()));
  }

  Own& own = services_[key];
  if (!is_configured) {
    own.order = std::move(order);
    own.owner = static_cast<Owner>(owner);
    own.is_awaited = is_program;
  }
  own.json = entry.json;
  const bool is_known = status < kStatusNames.size() && (is_same_run || own.order.check.empty());
  own.order.status = is_known ? static_cast<ServiceStatus>(status) : ServiceStatus::kDown;
  own.order.reason = is_known ? Clean(entry.reason) : kUnchecked;
  const int64_t age_us = runtime::UnixMicrosNow() - entry.since_us;
  own.since = runtime::MonotonicNow() - Duration::Micros(std::max<int64_t>(age_us, 0));
}

void OwnServices::MoveTo(const Address& address) {
  options_.address = address;
  for (auto& [key, own] : services_) {
    if (own.check != nullptr) own.check->MoveTo(address.WithPort(key.second));
  }
}

void OwnServices::AwaitHolders() {
  bool is_anybody_awaited = false;
  for (auto& [key, own] : services_) {
    if (std::exchange(own.holder, 0) != 0) own.is_awaited = true;
    is_anybody_awaited = is_anybody_awaited || own.is_awaited;
  }
  if (!is_anybody_awaited) return;
  come_back_.Start(kSeekAfterMs, [this] { SeekPrograms(); });
}

void OwnServices::SeekPrograms() {
  come_back_.Start(kComeBackMs - kSeekAfterMs, [this] { EndPatience(); });
  for (auto& [key, own] : services_) {
    if (!own.is_awaited || own.check != nullptr) continue;
    own.check = std::make_unique<runtime::ServiceCheck>(
        options_.loop, runtime::CheckTarget(), options_.address.WithPort(key.second),
        own.order.every, [this, key = key](const std::string& problem) {
          if (problem != uv_strerror(UV_ECONNREFUSED)) return;
          EndProgram(&services_.at(key));
          Changed(false);
        });
  }
}

void OwnServices::EndPatience() {
  for (auto& [key, own] : services_) {
    if (own.is_awaited) EndProgram(&own);
  }
  Changed(false);
}

SavedServices OwnServices::saved() const {
  SavedServices saved;
  saved.saved_us = runtime::UnixMicrosNow();
  const int64_t offset_us = saved.saved_us - runtime::MonotonicNow().micros();
  for (const auto& [key, own] : services_) {
    if (own.is_gone()) continue;
    const Order& order = own.order;
    saved.services.push_back({order.name, order.port, kOwnerNames[static_cast<size_t>(own.owner)],
                              order.check, order.every.millis(),
                              kStatusNames[static_cast<size_t>(order.status)], order.reason,
                              own.since.micros() + offset_us, order.tags, own.json});
  }
  saved.unread = unread_;
  return saved;
}

// ---- Users ----

std::optional<OwnServices::Order> OwnServices::FindOrder(const std::string& name,
                                                         uint16_t port) const {
  const auto found = services_.find({name, port});
  if (found == services_.end() || found->second.is_gone()) return std::nullopt;
  Order order = found->second.order;
  if (found->second.owner == Owner::kConfig) order.check.clear();  // it can hold a password
  return order;
}

absl::Status OwnServices::Put(const Order& order, Holder holder) {
  MUSTER_RETURN_IF_ERROR(CheckOrder(order));
  if (order.check.starts_with("exec:")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "check '", order.check.substr(0, 100),
        "' is a command, and the agent runs commands only for a [[service]] of its config file; "
        "write tcp or http:/PATH, or use 'muster run --check'"));
  }
  const Key key = {order.name, order.port};
  const auto known = services_.find(key);
  const bool is_known = known != services_.end();
  if (!is_known) {
    MUSTER_RETURN_IF_ERROR(MakeRoom());
  } else if (known->second.owner == Owner::kConfig) {
    return absl::AlreadyExistsError(
        absl::StrCat(TextOf(order),
                     " is a [[service]] in the config file of this agent; change it "
                     "there, or use another name or port"));
  } else if (const Holder other = known->second.holder;
             holder != 0 && other != 0 && other != holder) {
    return absl::AlreadyExistsError(
        absl::StrCat("another program holds ", TextOf(order), ", which is ",
                     kStatusNames[static_cast<size_t>(known->second.order.status)], " since ",
                     FormatDuration(runtime::MonotonicNow() - known->second.since),
                     "; stop that program, or use another name or port"));
  }

  Own& own = services_[key];
  const bool is_new = !is_known || own.is_gone();
  const bool has_new_check =
      own.is_awaited || own.order.check != order.check || own.order.every != order.every;
  if (holder != 0) {
    own.owner = Owner::kProgram;
    own.holder = holder;
    own.is_awaited = false;
  } else if (is_new) {
    own.owner = Owner::kApi;
  }
  const Order before = std::exchange(own.order, order);
  own.json.clear();
  own.order.status = before.status;
  own.order.reason = before.reason;
  if (order.check.empty()) {
    SetStatus(&own, order.status, order.reason);
  } else if (is_new) {
    SetStatus(&own, ServiceStatus::kDown, kUnchecked);
  }
  if (is_new || has_new_check) BeginCheck(key, &own);
  Changed(is_new || own.owner == Owner::kApi);
  return absl::OkStatus();
}

absl::Status OwnServices::MakeRoom() {
  if (services_.size() < api::ServiceDirectory::kPerHostMax) return absl::OkStatus();
  // Other members remember without us that a program is gone.
  const auto gone = std::find_if(services_.begin(), services_.end(),
                                 [](const auto& each) { return each.second.is_gone(); });
  if (gone == services_.end()) {
    return absl::FailedPreconditionError(
        absl::StrCat("this host already has ", services_.size(),
                     " services, and that is the limit; choose one in 'muster services', and stop "
                     "its program or send DELETE /v1/services/NAME:PORT"));
  }
  services_.erase(gone);
  return absl::OkStatus();
}

void OwnServices::Release(const std::string& name, uint16_t port, Holder holder) {
  const auto found = services_.find({name, port});
  if (found == services_.end() || found->second.holder != holder) return;
  EndProgram(&found->second);
  Changed(true);
}

void OwnServices::EndProgram(Own* own) {
  own->holder = 0;
  own->is_awaited = false;
  EndCheck(own);
  // It may have said why it ends.
  if (own->order.status != ServiceStatus::kDown) SetStatus(own, ServiceStatus::kDown, kGone);
}

absl::Status OwnServices::Remove(const std::string& name, uint16_t port) {
  const auto found = services_.find({name, port});
  if (found == services_.end()) {
    return absl::NotFoundError(absl::StrCat("this host has no service ", name, ":", port));
  }
  if (found->second.owner == Owner::kConfig) {
    return absl::FailedPreconditionError(absl::StrCat(
        name, ":", port,
        " is a [[service]] in the config file of this agent; remove it there, and restart the "
        "agent"));
  }
  // Otherwise it would run on, and its next word would register it again.
  if (found->second.owner == Owner::kProgram && !found->second.is_gone()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a program holds ", name, ":", port, "; stop that program, and its service ends at once"));
  }
  EndCheck(&found->second);
  services_.erase(found);
  Changed(true);
  return absl::OkStatus();
}

ServiceSet OwnServices::set() const {
  ServiceSet set;
  for (const auto& [key, own] : services_) {
    set.push_back({own.order.name, own.order.port, own.order.status, own.order.reason, own.since,
                   own.order.tags});
  }
  return set;
}

void OwnServices::Changed(bool is_urgent) {
  const TimePoint oldest = runtime::MonotonicNow() - ServiceTable::kDownFor;
  absl::erase_if(services_, [oldest](const auto& each) {
    return each.second.is_gone() && each.second.since < oldest;
  });
  options_.changed(is_urgent);
}

// ---- Checks ----

void OwnServices::BeginCheck(const Key& key, Own* own) {
  EndCheck(own);
  if (own->order.check.empty()) return;
  runtime::CheckTarget target = *runtime::ParseCheck(own->order.check);
  target.failures = own->order.failures.value_or(target.failures);
  own->check = std::make_unique<runtime::ServiceCheck>(
      options_.loop, std::move(target), options_.address.WithPort(key.second), own->order.every,
      [this, key](const std::string& problem) { HandleResult(key, problem); });
}

void OwnServices::EndCheck(Own* own) {
  runtime::ServiceCheck* const check = own->check.release();
  if (check != nullptr) check->Close([check] { delete check; });
}

void OwnServices::HandleResult(const Key& key, const std::string& problem) {
  Own& own = services_.at(key);  // its check ends before it does
  const ServiceStatus status = problem.empty() ? ServiceStatus::kUp : ServiceStatus::kDown;
  if (own.order.status == status && own.order.reason == Clean(problem)) return;
  SetStatus(&own, status, problem);
  Changed(false);
}

void OwnServices::SetStatus(Own* own, ServiceStatus status, std::string reason) {
  reason = status == ServiceStatus::kDown ? Clean(std::move(reason)) : "";
  const bool is_first = own->since == TimePoint();
  if (!is_first && own->order.status == status && own->order.reason == reason) return;
  if (is_first || own->order.status != status) own->since = runtime::MonotonicNow();
  own->order.status = status;
  own->order.reason = std::move(reason);
  if (own->order.reason == kUnchecked) return;
  runtime::LogLine line;
  line.Add("event", absl::StrCat("service.", kStatusNames[static_cast<size_t>(status)]))
      .Add("service", TextOf(own->order));
  if (status == ServiceStatus::kDown) {
    LOG(WARNING) << line.Add("reason", own->order.reason).text();
  } else {
    LOG(INFO) << line.text();
  }
}

void OwnServices::Close() {
  come_back_.Close();  // it would start checks
  for (auto& [key, own] : services_) EndCheck(&own);
}

}  // namespace muster::agent
