#include "src/member/services/service_table.h"

#include <algorithm>
#include <utility>

#include "src/core/guest_ports.h"
#include "src/member/schema/service_reasons.h"

namespace muster::member {
namespace {

using model::ServiceStatus;

const char* WhyDown(const ServiceTable::Standing& standing) {
  if (standing.state == wire::State::kAway) return model::kMemberAway;
  return standing.state == wire::State::kFailed ? model::kMemberFailed : model::kMemberLeft;
}

}  // namespace

void ServiceTable::Set(TimePoint now, const HostId& member, ServiceSet services, uint64_t epoch) {
  Host& host = hosts_[member];
  if (std::exchange(host.epoch, epoch) != epoch) host.boot = 0;
  for (Service& service : services) service.member = member;
  host.published = std::move(services);
  Refresh(now, member, &host);
}

void ServiceTable::SetUnknown(TimePoint now, const HostId& member) {
  Host& host = hosts_[member];
  host.epoch = 0;
  for (Service& service : host.published) {
    service.status = ServiceStatus::kUnknown;
    service.reason = kWhyUnknown;
    service.since = now;
  }
  Refresh(now, member, &host);
}

void ServiceTable::Forget(const HostId& member) {
  const auto found = hosts_.find(member);
  if (found == hosts_.end()) return;
  Show({}, &found->second);
  hosts_.erase(found);
  deadlines_.Clear(member);
}

void ServiceTable::Look(TimePoint now, const HostId& member) {
  const auto found = hosts_.find(member);
  if (found != hosts_.end()) Refresh(now, member, &found->second);
}

void ServiceTable::Run(TimePoint now) {
  HostId member;
  while (deadlines_.PopDue(now, &member)) {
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
  Show(Judge(now, *host, standing), host);
  TimePoint next = host->dead_at;
  for (const Service& service : *host->shown) {
    if (service.status == ServiceStatus::kDown) next = std::min(next, service.since + kDownFor);
  }
  if (next.is_never()) {
    deadlines_.Clear(member);
  } else {
    deadlines_.Set(member, next);
  }
}

ServiceSet ServiceTable::Judge(TimePoint now, const Host& host, const Standing& standing) const {
  ServiceSet shown;
  if (!standing.is_known) return shown;  // nobody could tell where they are
  auto old = host.shown->begin();        // both sets are sorted
  for (const Service& published : host.published) {
    Service service = published;
    if (service.status != ServiceStatus::kDown) {
      service.since = std::max(service.since, host.since);
      if (host.why_down != nullptr) {
        service.status = ServiceStatus::kDown;
        service.reason = host.why_down;
        service.since = host.since;
      }
    }
    // An age that travels is not exact. So the first one stays, and the deadline with it.
    while (old != host.shown->end() && old->IsBefore(service)) ++old;
    const bool is_old = old != host.shown->end() && !service.IsBefore(*old);
    if (is_old && service.status == old->status) service.since = old->since;
    if (service.status == ServiceStatus::kDown && service.since + kDownFor <= now) continue;
    shown.push_back(std::move(service));
  }
  return shown;
}

// Both sets are sorted.
void ServiceTable::Show(ServiceSet wanted, Host* host) {
  const model::SharedServices before =
      std::exchange(host->shown, std::make_shared<const ServiceSet>(std::move(wanted)));
  if (hooks_.shown) hooks_.shown(*before, *host->shown);
  auto old = before->begin();
  const auto end_old = [&] {
    ++version_;
    if (old->status != ServiceStatus::kDown) {
      Service gone = *old;
      gone.status = ServiceStatus::kDown;
      gone.reason = model::kServiceRemoved;
      hooks_.changed({gone, old->status});
    }
    ++old;
  };
  for (const Service& service : *host->shown) {
    while (old != before->end() && old->IsBefore(service)) end_old();
    if (old == before->end() || service.IsBefore(*old)) {
      ++version_;
      if (service.status != ServiceStatus::kDown) hooks_.changed({service, std::nullopt});
      continue;
    }
    if (service != *old) {
      ++version_;
      hooks_.changed({service, old->status});
    }
    ++old;
  }
  while (old != before->end()) end_old();
}

std::vector<model::SharedServices> ServiceTable::all() const {
  std::vector<model::SharedServices> all;
  for (const auto& [member, host] : hosts_) {
    if (!host.shown->empty()) all.push_back(host.shown);
  }
  return all;
}

model::SharedServices ServiceTable::of(const HostId& member) const {
  const auto found = hosts_.find(member);
  return found == hosts_.end() ? nullptr : found->second.shown;
}

}  // namespace muster::member
