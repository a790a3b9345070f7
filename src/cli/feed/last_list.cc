#include "src/cli/feed/last_list.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace muster::cli {
namespace {

using model::Phase;

Phase PhaseOf(const api::ServiceAnswer& service) {
  if (service.status == "up") return Phase::kHealthy;
  if (service.status == "draining") return Phase::kDraining;
  if (service.status != "down") return Phase::kLost;
  // Agents before 1.1.0 send no phase.
  return model::ParsePhase(service.phase.value_or(""))
      .value_or(model::PhaseOfReason(service.reason, false));
}

bool HasCrashed(const api::ServiceAnswer& service) {
  // An inferred crash count comes from failed health checks, so it does not prove a crash.
  return (service.crashes.value_or(0) > 0 && !service.crashes_inferred.value_or(false)) ||
         model::KindOfReason(service.reason) == model::ReasonKind::kFailedApplication;
}

// Returns whether `other` may be listening. A broken or draining instance counts only if it changed
// to that state after `time`.
bool IsActiveAfter(const ListedInstance& other, TimePoint time) {
  if (other.phase == Phase::kHealthy || other.phase == Phase::kStarting) return true;
  return (other.phase == Phase::kBroken || other.phase == Phase::kDraining) && other.since > time;
}

}  // namespace

std::vector<ListedInstance> ReadListedInstances(const api::ServicesAnswer& answer, TimePoint now,
                                                int64_t unix_us) {
  std::vector<ListedInstance> all;
  for (const api::ServiceAnswer& each : answer.services) {
    std::optional<Instance> instance = ReadInstance(each);
    if (!instance) continue;
    const Phase phase = PhaseOf(each);
    const Duration age = Duration::Micros(unix_us - api::ParseTime(each.since).value_or(unix_us));
    const bool fails_check =
        phase == Phase::kBroken && each.failing.value_or(false) && !HasCrashed(each);
    all.push_back({*std::move(instance), phase, now - age, fails_check});
  }
  return all;
}

void LastList::Inherit(const std::vector<KeptInstance>& instances) {
  for (const KeptInstance& each : instances) {
    Record& record = kept_[KeyOf(each.instance)];
    static_cast<KeptInstance&>(record) = each;
    // Keep the inherited aliases (other services that shared the address while the instance was
    // up). Do not infer them again, because it is unknown when the instance was last up.
    record.needs_aliases = false;
  }
}

void LastList::Note(TimePoint now, const std::vector<Instance>& up,
                    const std::vector<Instance>& listed, const std::vector<Instance>& draining) {
  if (!start_) {
    start_ = now;
    // The inherited list is obsolete if any instance is up.
    if (!up.empty()) kept_.clear();
    for (auto& [key, record] : kept_) {
      record.up_since = now;
      record.up_until = now - Duration::Max();
    }
  }
  is_draining_ = !draining.empty();
  std::erase_if(dropped_,
                [now](const auto& each) { return now - each.second.up_until > kFailedWithin; });
  if (up.empty()) {
    if (is_up()) BeginOutage(now);
    return;
  }
  has_lost_address_ = false;
  // Remember the kept instances, because they recover one by one and the first can fail again.
  for (auto& [key, record] : kept_) {
    record.up_until = now;
    record.was_kept = true;
  }
  dropped_.merge(kept_);
  kept_.clear();

  std::map<Key, Record> next;
  for (const Instance& each : up) {
    if (!next.contains(KeyOf(each))) next[KeyOf(each)] = Continue(now, each);
  }
  for (const Instance& each : listed) {
    if (const auto found = next.find(KeyOf(each)); found != next.end()) {
      found->second.is_listed = true;
    }
  }
  for (const Instance& each : draining) up_.erase(KeyOf(each));
  for (auto& [key, record] : up_) record.up_until = now;
  dropped_.merge(up_);
  up_ = std::move(next);
}

LastList::Record LastList::Continue(TimePoint now, const Instance& instance) {
  const Key key = KeyOf(instance);
  Record record;
  record.instance = instance;
  record.up_since = record.seen_up = now;
  record.is_listed = false;
  auto old = up_.extract(key);
  if (auto dropped = dropped_.extract(key); dropped && dropped.mapped().was_kept) {
    old = std::move(dropped);
  }
  if (old) {
    record.up_since = old.mapped().up_since;
    record.aliases = std::move(old.mapped().aliases);
  }
  return record;
}

void LastList::BeginOutage(TimePoint now) {
  TimePoint oldest = TimePoint::Never();
  for (auto& [key, record] : up_) {
    if (!record.is_listed) continue;
    oldest = std::min(oldest, record.up_since);
    record.up_until = now;
    kept_[key] = std::move(record);
  }
  for (auto& [key, record] : dropped_) {
    if (!IsLongEnough(std::max(oldest, record.up_since), record.up_until)) continue;
    record.is_restored = true;
    kept_[key] = std::move(record);
  }
  up_.clear();
  dropped_.clear();
}

bool LastList::IsLongEnough(TimePoint begin, TimePoint end) const {
  return end - begin >= kUpTogetherFor || (begin <= *start_ && end > *start_);
}

bool LastList::IsAlias(const Record& record, const ListedInstance& other) const {
  // Another member with the same IP address is a replacement host, not an alias.
  const Instance& own = record.instance;
  if (!own.has_own_address && other.instance.member_id != own.member_id) return false;
  if (other.phase == Phase::kStarting) return false;
  if (other.phase != Phase::kHealthy) return IsLongEnough(record.up_since, other.since);
  return other.since <= record.up_since || IsLongEnough(other.since, record.seen_up);
}

std::set<uint16_t> LastList::PortsToReview() const {
  std::set<uint16_t> ports;
  for (const auto& [key, record] : kept_) ports.insert(record.instance.address.port());
  return ports;
}

std::vector<Instance> LastList::Review(const std::vector<ListedInstance>& all) {
  std::map<Address, std::vector<const ListedInstance*>> by_address;
  for (const ListedInstance& each : all) by_address[each.instance.address].push_back(&each);
  std::vector<Instance> successors;
  for (auto it = kept_.begin(); it != kept_.end();) {
    Record& record = it->second;
    bool fails_check = false;
    const Instance* successor = nullptr;
    const std::vector<const ListedInstance*>& there = by_address[record.instance.address];
    // After an agent starts, all service names of one application are `starting` together.
    const bool is_starting = std::ranges::any_of(there, [&](const ListedInstance* each) {
      return each->phase == Phase::kStarting && KeyOf(each->instance) == it->first;
    });
    for (const ListedInstance* each : there) {
      const Instance& other = each->instance;
      const bool starts_with_it = is_starting && other.member_id == record.instance.member_id &&
                                  (record.needs_aliases || each->phase == Phase::kStarting);
      if (other.service == record.instance.service) {
        // Require equal tags, because a retagged instance may have a new role or not match --tag.
        fails_check |=
            each->fails_check && KeyOf(other) == it->first && other.tags == record.instance.tags;
      } else if (starts_with_it || (record.needs_aliases && IsAlias(record, *each))) {
        record.aliases.insert(other.service);
      } else if (!record.aliases.contains(other.service) && IsActiveAfter(*each, record.up_until)) {
        successor = &other;
      }
    }
    record.needs_aliases = false;
    if (successor != nullptr && !record.is_restored) successors.push_back(*successor);
    const bool stays = successor == nullptr && (fails_check || !record.is_restored);
    it = stays ? std::next(it) : kept_.erase(it);
  }
  has_lost_address_ |= !successors.empty();
  return successors;
}

std::vector<Instance> LastList::Kept() const {
  std::vector<Instance> instances;
  for (const auto& [key, record] : kept_) {
    // A draining instance still passes its check, so the instances have not all failed.
    if (!record.is_restored || !is_draining_) instances.push_back(record.instance);
  }
  return instances;
}

std::vector<KeptInstance> LastList::Snapshot() const {
  std::vector<KeptInstance> instances;
  for (const auto& [key, record] : is_up() ? up_ : kept_) {
    if (record.is_listed) instances.push_back(static_cast<const KeptInstance&>(record));
  }
  return instances;
}

}  // namespace muster::cli
