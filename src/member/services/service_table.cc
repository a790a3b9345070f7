#include "src/member/services/service_table.h"

#include <algorithm>
#include <utility>

#include "src/core/guest_ports.h"
#include "src/model/service_reasons.h"

namespace muster::member {
namespace {

using model::Listing;
using model::Phase;
using model::ServiceStatus;

const char* WhyDown(const ServiceTable::Standing& standing) {
  if (standing.state == wire::State::kAway) return model::kMemberAway;
  return standing.state == wire::State::kFailed ? model::kMemberFailed : model::kMemberLeft;
}

bool IsBroken(const Service& service) { return service.condition.phase == Phase::kBroken; }

// Gives a phase to each down instance for which its host has published none. Both sets are sorted.
void CompletePhases(const ServiceSet& before, ServiceSet* services) {
  auto old = before.begin();
  for (Service& service : *services) {
    while (old != before.end() && old->IsBefore(service)) ++old;
    std::optional<Phase>& phase = service.condition.phase;
    if (service.status != ServiceStatus::kDown) phase.reset();
    if (service.status != ServiceStatus::kDown || phase) continue;
    const bool is_old = old != before.end() && !service.IsBefore(*old);
    const bool was_draining =
        is_old && (old->status == ServiceStatus::kDraining ||
                   (old->condition.phase == Phase::kStopped && old->reason == service.reason));
    phase = model::PhaseOfReason(service.reason, was_draining);
  }
}

// Whether a change of a listed instance causes a service.* event.
bool IsServiceEvent(const Service& old, Service service) {
  // A slow start is no outage, and neither is its cancellation.
  const bool is_about_start =
      service.condition.is_overdue || (old.condition.is_overdue && !IsBroken(service));
  if (is_about_start && old.status == service.status) return false;
  service.listing = old.listing;
  service.condition = old.condition;
  return service != old;
}

}  // namespace

model::SharedServices ServiceTable::Pack(const ServiceSet& services) {
  if (shapes_.size() > 2 * shapes_in_use_) {
    shapes_.EraseIf([](const std::string&, const auto& shape) { return shape.expired(); });
    shapes_in_use_ = shapes_.size();
  }
  std::string key = EncodeServices(model::PackedServices::ShapeOf(services), TimePoint());
  // The encoding lacks the values that only this table sets.
  for (const Service& each : services) {
    key += {static_cast<char>(each.listing), static_cast<char>(each.condition.is_overdue),
            static_cast<char>(each.condition.phase.value_or(Phase::kHealthy))};
  }
  std::weak_ptr<const ServiceSet>& known = shapes_[key];
  std::shared_ptr<const ServiceSet> shape = known.lock();
  if (shape == nullptr)
    known = shape = std::make_shared<const ServiceSet>(model::PackedServices::ShapeOf(services));
  return std::make_shared<const model::PackedServices>(std::move(shape), services);
}

ServiceTable::Host& ServiceTable::HostOf(const HostId& member) {
  Host& host = hosts_[member];
  if (host.shown == nullptr) host.published = host.shown = host.delisted = none_;
  return host;
}

void ServiceTable::Set(TimePoint now, const HostId& member, ServiceSet services, uint64_t epoch) {
  Host& host = HostOf(member);
  if (std::exchange(host.epoch, epoch) != epoch) host.boot = 0;
  for (Service& service : services) service.member = member;
  CompletePhases(host.published->shape(), &services);
  host.published = Pack(services);
  Refresh(now, member, &host);
}

void ServiceTable::SetUnknown(TimePoint now, const HostId& member) {
  Host& host = HostOf(member);
  host.epoch = 0;
  ServiceSet services = host.published->Unpack();
  for (Service& service : services) {
    service.status = ServiceStatus::kUnknown;
    service.reason = kWhyUnknown;
    service.condition = {};
    service.since = now;
  }
  host.published = Pack(services);
  Refresh(now, member, &host);
}

void ServiceTable::Forget(const HostId& member) {
  const auto found = hosts_.find(member);
  if (found == hosts_.end()) return;
  Tell(std::exchange(found->second.shown, none_)->Unpack(), {});
  SetDelisted({}, &found->second);
  hosts_.erase(found);
  deadlines_.Clear(member);
}

void ServiceTable::Look(TimePoint now, const HostId& member) {
  const auto found = hosts_.find(member);
  if (found != hosts_.end()) Refresh(now, member, &found->second);
}

void ServiceTable::Run(TimePoint now) {
  HostId member;
  for (size_t i = 0; i < kDueAtOnce && deadlines_.PopDue(now, &member); ++i) {
    Host& host = hosts_.at(member);
    const bool is_dead = now >= host.dead_at;
    if (is_dead) host.dead_at = now + kDownFor;
    Refresh(now, member, &host);
    if (is_dead) hooks_.member_is_dead(member);
  }
}

bool ServiceTable::IsOfEarlierRun(const Host& host, const Standing& standing) {
  if (const std::optional<bool> known = core::events::IsEpochBefore(host.epoch, standing.boot)) {
    return *known;
  }
  // The epoch of a member can also rise within a run.
  return host.epoch != 0 && host.epoch < standing.epoch && host.boot != standing.boot;
}

void ServiceTable::Refresh(TimePoint now, const HostId& member, Host* host) {
  const Standing standing = hooks_.standing_of(member);
  const bool is_up = standing.is_known && wire::IsUp(standing.state);
  if (host->boot == 0) host->boot = standing.boot;
  // After a partition, the services return with their member. After a new start, only its word
  // brings them back. A restart in place never takes them down.
  const bool was_up = host->why_down == nullptr;
  if (is_up && !IsOfEarlierRun(*host, standing)) host->why_down = nullptr;
  if (!is_up && standing.is_known) host->why_down = WhyDown(standing);
  if (was_up != (host->why_down == nullptr)) host->since = standing.since;
  if (is_up) {
    host->dead_at = TimePoint::Never();
  } else if (host->dead_at.is_never()) {
    host->dead_at = std::max((standing.is_known ? host->since : now) + kDownFor, now);
  }
  // A suspicion changes nothing.
  const bool has_deadline =
      deadlines_.contains(member) ||
      std::ranges::count(host->shown->shape(), ServiceStatus::kDown, &Service::status) > 0;
  if (is_up && was_up && host->shown == host->published && !has_deadline) return;
  const ServiceSet published = host->published->Unpack(), before = host->shown->Unpack();
  // Without their member, nobody could tell where they are.
  ServiceSet delisted;
  const ServiceSet shown =
      standing.is_known ? Judge(now, *host, published, before, &delisted) : ServiceSet();
  SetDelisted(delisted, host);
  if (shown != before) {
    host->shown = shown == published ? host->published : Pack(shown);
    Tell(before, shown);
  }
  TimePoint next = host->dead_at;
  for (const Service& service : shown) {
    if (service.status != ServiceStatus::kDown || service.listing == Listing::kStaysOld) continue;
    next = std::min(next, service.since + kDownFor);
  }
  if (next.is_never()) {
    deadlines_.Clear(member);
  } else {
    deadlines_.Set(member, next);
  }
}

ServiceSet ServiceTable::Judge(TimePoint now, const Host& host, const ServiceSet& published,
                               const ServiceSet& before, ServiceSet* delisted) {
  ServiceSet shown;
  auto old = before.begin();  // both sets are sorted
  for (Service service : published) {
    // An instance that has not ended shares the fate of its member.
    const bool has_ended =
        service.status == ServiceStatus::kDown && service.listing == Listing::kExpires;
    if (host.why_down != nullptr && !has_ended) {
      service.condition = {.phase = model::PhaseOfReason(host.why_down, false),
                           .is_overdue = service.condition.is_overdue};
    }
    const bool stays = service.listing != Listing::kExpires &&
                       service.status == ServiceStatus::kDown && host.why_down == nullptr;
    service.listing = stays ? Listing::kStays : Listing::kExpires;
    if (service.status != ServiceStatus::kDown) {
      service.since = std::max(service.since, host.since);
      if (host.why_down != nullptr) {
        service.status = ServiceStatus::kDown;
        service.reason = host.why_down;
        service.since = host.since;
      }
    }
    // An age that travels is not exact. So the first one stays, and the deadline with it.
    while (old != before.end() && old->IsBefore(service)) ++old;
    const bool is_old = old != before.end() && !service.IsBefore(*old);
    if (is_old && service.status == old->status) service.since = old->since;
    if (service.status == ServiceStatus::kDown && service.since + kDownFor <= now) {
      service.listing = stays ? Listing::kStaysOld : Listing::kDelisted;
      if (service.condition.phase == Phase::kLost && !stays) delisted->push_back(service);
      if (!stays) continue;
    }
    shown.push_back(std::move(service));
  }
  return shown;
}

void ServiceTable::SetDelisted(const ServiceSet& delisted, Host* host) {
  const ServiceSet before = host->delisted->Unpack();
  if (delisted == before) return;
  host->delisted = Pack(delisted);
  CountProblems(before, delisted);
  ++version_;
}

void ServiceTable::CountProblems(const ServiceSet& before, const ServiceSet& after) {
  const auto for_each_problem = [](const ServiceSet& services, const auto& count) {
    for (const Service& each : services) {
      if (IsBroken(each)) count(each.name, model::Problem::kBroken);
      if (each.condition.phase == Phase::kLost) count(each.name, model::Problem::kLost);
      if (each.condition.crashes >= model::Condition::kCrashLoop) {
        count(each.name, model::Problem::kCrashLoop);
      }
    }
  };
  for_each_problem(after, [this](const std::string& name, model::Problem problem) {
    ++problems_[name][static_cast<size_t>(problem)];
  });
  for_each_problem(before, [this](const std::string& name, model::Problem problem) {
    const auto counts = problems_.find(name);
    --counts->second[static_cast<size_t>(problem)];
    if (counts->second == model::ServiceCounts::mapped_type()) problems_.erase(counts);
  });
}

// Both sets are sorted.
void ServiceTable::Tell(const ServiceSet& before, const ServiceSet& after) {
  CountProblems(before, after);
  for (const Service& service : after) {
    ++counts_[service.name][static_cast<size_t>(service.status)];
    if (service.status == ServiceStatus::kUp) retired_.erase(service.name);
  }
  for (const Service& service : before) {
    const auto counts = counts_.find(service.name);
    --counts->second[static_cast<size_t>(service.status)];
    if (counts->second == model::ServiceCounts::mapped_type()) counts_.erase(counts);
  }
  if (hooks_.shown) hooks_.shown(before, after);
  auto old = before.begin();
  for (const Service& service : after) {
    while (old != before.end() && old->IsBefore(service)) TellOfEnd(*old++);
    const bool is_old = old != before.end() && !service.IsBefore(*old);
    TellOfChange(is_old ? &*old++ : nullptr, service);
  }
  while (old != before.end()) TellOfEnd(*old++);
}

void ServiceTable::TellOfEnd(const Service& old) {
  ++version_;
  const char* const why_down = hosts_.at(old.member).why_down;
  // These are the cases in which 1.0.0 reports the end of an instance that was already down.
  const bool was_failing = (old.is_failing() && !old.condition.is_overdue) ||
                           model::KindOfReason(old.reason) == model::ReasonKind::kFailedApplication;
  const bool is_service_event =
      old.status != ServiceStatus::kDown || (was_failing && why_down == nullptr);
  // Without an event, the incident of a broken instance would never end.
  if (!is_service_event && !IsBroken(old)) return;
  Service gone = old;
  gone.listing = Listing::kExpires;
  gone.status = ServiceStatus::kDown;
  gone.condition = {.phase = Phase::kStopped};
  if (is_service_event || why_down == nullptr || old.listing == Listing::kExpires) {
    gone.reason = model::kServiceRemoved;
  } else {
    gone.condition.phase = model::PhaseOfReason(why_down, false);
  }
  hooks_.changed({gone, old.status, !is_service_event});
}

void ServiceTable::TellOfChange(const Service* old, const Service& service) {
  if (old != nullptr && *old == service) return;
  ++version_;
  const std::optional<ServiceStatus> before =
      old == nullptr ? std::nullopt : std::optional(old->status);
  // Also for a new reason alone: the history and the JavaScript client have no other source.
  if (old == nullptr ? service.status != ServiceStatus::kDown : IsServiceEvent(*old, service)) {
    return hooks_.changed({service, before});
  }
  const bool was_broken = old != nullptr && IsBroken(*old);
  const bool has_crashed_again = was_broken && service.condition.crashes > old->condition.crashes;
  if (IsBroken(service) != was_broken || has_crashed_again) hooks_.changed({service, before, true});
}

size_t ServiceTable::CountUp(const std::string& name) const {
  const auto found = counts_.find(name);
  return found == counts_.end() ? 0 : found->second[static_cast<size_t>(ServiceStatus::kUp)];
}

bool ServiceTable::Retire(TimePoint now, const std::string& name) {
  if (CountUp(name) > 0) return false;
  retired_[name] = now;
  if (retired_.size() > kRetiredMax) {
    retired_.erase(
        std::ranges::min_element(retired_, {}, [](const auto& each) { return each.second; }));
  }
  return true;
}

void ServiceTable::RetireIfStopped(TimePoint now, const std::string& name) {
  if (CountUp(name) > 0 || problems_.contains(name)) return;
  const auto is_in_use = [&name](const Service& each) {
    return each.name == name && each.condition.phase != Phase::kStopped;
  };
  const auto has_one_in_use = [&is_in_use](const model::SharedServices& services) {
    return std::ranges::any_of(services->shape(), is_in_use);
  };
  if (!AnyOf(has_one_in_use)) Retire(now, name);
}

std::vector<std::string> ServiceTable::retired(TimePoint now) const {
  std::vector<std::string> names;
  for (const auto& [name, since] : retired_) {
    if (now < since + kRetiredFor) names.push_back(name);
  }
  return names;
}

std::vector<model::SharedServices> ServiceTable::all_with_lost() const {
  std::vector<model::SharedServices> all;
  for (const auto& [member, host] : hosts_) {
    if (!host.shown->empty()) all.push_back(host.shown);
    if (!host.delisted->empty()) all.push_back(host.delisted);
  }
  return all;
}

std::vector<model::SharedServices> ServiceTable::all() const {
  std::vector<model::SharedServices> all;
  for (const auto& [member, host] : hosts_) {
    if (!host.shown->empty()) all.push_back(host.shown);
  }
  return all;
}

bool ServiceTable::AnyOf(const std::function<bool(const model::SharedServices&)>& test) const {
  return std::ranges::any_of(hosts_, [&test](const auto& host) { return test(host.second.shown); });
}

model::SharedServices ServiceTable::of(const HostId& member) const {
  const auto found = hosts_.find(member);
  return found == hosts_.end() ? nullptr : found->second.shown;
}

}  // namespace muster::member
