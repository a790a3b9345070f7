#include "src/member/services/service_table.h"

#include <algorithm>
#include <utility>

#include "src/core/guest_ports.h"
#include "src/model/service_reasons.h"

namespace muster::member {
namespace {

using model::Listing;
using model::ServiceStatus;

const char* WhyDown(const ServiceTable::Standing& standing) {
  if (standing.state == wire::State::kAway) return model::kMemberAway;
  return standing.state == wire::State::kFailed ? model::kMemberFailed : model::kMemberLeft;
}

bool IsBroken(const Service& service) {
  return (service.listing != Listing::kExpires && service.reason != model::kUnchecked) ||
         service.reason.starts_with(model::kApplicationFailed);
}

bool DiffersOnlyInListing(Service service, const Service& other) {
  service.listing = other.listing;
  return service == other;
}

}  // namespace

model::SharedServices ServiceTable::Pack(const ServiceSet& services) {
  if (shapes_.size() > 2 * shapes_in_use_) {
    shapes_.EraseIf([](const std::string&, const auto& shape) { return shape.expired(); });
    shapes_in_use_ = shapes_.size();
  }
  std::weak_ptr<const ServiceSet>& known =
      shapes_[EncodeServices(model::PackedServices::ShapeOf(services), TimePoint())];
  std::shared_ptr<const ServiceSet> shape = known.lock();
  if (shape == nullptr)
    known = shape = std::make_shared<const ServiceSet>(model::PackedServices::ShapeOf(services));
  return std::make_shared<const model::PackedServices>(std::move(shape), services);
}

ServiceTable::Host& ServiceTable::HostOf(const HostId& member) {
  Host& host = hosts_[member];
  if (host.shown == nullptr) host.published = host.shown = none_;
  return host;
}

void ServiceTable::Set(TimePoint now, const HostId& member, ServiceSet services, uint64_t epoch) {
  Host& host = HostOf(member);
  if (std::exchange(host.epoch, epoch) != epoch) host.boot = 0;
  for (Service& service : services) service.member = member;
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
    service.since = now;
  }
  host.published = Pack(services);
  Refresh(now, member, &host);
}

void ServiceTable::Forget(const HostId& member) {
  const auto found = hosts_.find(member);
  if (found == hosts_.end()) return;
  Tell(std::exchange(found->second.shown, none_)->Unpack(), {});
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
  const ServiceSet shown = standing.is_known ? Judge(now, *host, published, before) : ServiceSet();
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
                               const ServiceSet& before) {
  ServiceSet shown;
  auto old = before.begin();  // both sets are sorted
  for (Service service : published) {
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
      if (!stays) continue;
      service.listing = Listing::kStaysOld;
    }
    shown.push_back(std::move(service));
  }
  return shown;
}

// Both sets are sorted.
void ServiceTable::Tell(const ServiceSet& before, const ServiceSet& after) {
  for (const Service& service : after) ++counts_[service.name][static_cast<size_t>(service.status)];
  for (const Service& service : before) {
    const auto counts = counts_.find(service.name);
    --counts->second[static_cast<size_t>(service.status)];
    if (counts->second == model::ServiceCounts::mapped_type()) counts_.erase(counts);
  }
  if (hooks_.shown) hooks_.shown(before, after);
  auto old = before.begin();
  const auto end_old = [&] {
    ++version_;
    // Without an event, the incident of a broken instance would never end.
    if (old->status != ServiceStatus::kDown ||
        (IsBroken(*old) && hosts_.at(old->member).why_down == nullptr)) {
      Service gone = *old;
      gone.listing = Listing::kExpires;
      gone.status = ServiceStatus::kDown;
      gone.reason = model::kServiceRemoved;
      hooks_.changed({gone, old->status});
    }
    ++old;
  };
  for (const Service& service : after) {
    while (old != before.end() && old->IsBefore(service)) end_old();
    if (old == before.end() || service.IsBefore(*old)) {
      ++version_;
      if (service.status != ServiceStatus::kDown) hooks_.changed({service, std::nullopt});
      continue;
    }
    // Also for a new reason alone: the history and the JavaScript client have no other source.
    if (service != *old) {
      ++version_;
      if (!DiffersOnlyInListing(service, *old)) hooks_.changed({service, old->status});
    }
    ++old;
  }
  while (old != before.end()) end_old();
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
