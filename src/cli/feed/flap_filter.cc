#include "src/cli/feed/flap_filter.h"

#include <algorithm>
#include <set>

namespace muster::cli {

bool FlapFilter::Note(TimePoint now, bool is_up, bool is_draining, Record* record) {
  // Do this before recording the new state, so that a stable period counts even if no call was made
  // between its end and this change.
  if (record->flaps && record->is_up && now - record->since >= kSteadyAfter) {
    record->flaps = false;
    record->falls.resize(kFalls - 1);
  }
  if (std::exchange(record->is_up, is_up) == is_up) return false;
  record->since = now;
  if (is_up || is_draining) return false;
  record->falls.push_front(now);
  if (record->falls.size() < kFalls) return false;
  record->falls.resize(kFalls);
  return now - record->falls.back() <= kFallsWithin && !std::exchange(record->flaps, true);
}

FlapFilter::Choice FlapFilter::Choose(TimePoint now, std::vector<Instance> instances,
                                      bool by_service, const std::set<std::string>& separate) {
  std::erase_if(records_, [now](const auto& each) {
    return !each.second.is_up && now - each.second.since > kFallsWithin;
  });
  std::set<Key> up, draining;
  for (const Instance& each : instances) {
    (each.is_draining ? draining : up).insert(KeyOf(each));
    if (!each.is_draining) records_[KeyOf(each)].instance = each;
  }
  const auto group_of = [&](const Key& key) {
    return by_service || separate.contains(key.first) ? key.first : "";
  };
  Choice choice;
  std::set<std::string> groups_up, groups_stable;
  for (auto& [key, record] : records_) {
    if (Note(now, up.contains(key), draining.contains(key), &record))
      choice.began_to_flap.push_back(record.instance);
    if (record.is_up) groups_up.insert({std::string(), key.first});
    if (record.is_up && !record.flaps) groups_stable.insert({std::string(), key.first});
  }
  std::erase_if(instances, [this](const Instance& each) {
    return each.is_draining || records_.at(KeyOf(each)).flaps;
  });
  choice.listed = std::move(instances);
  next_ = TimePoint::Never();
  for (auto& [key, record] : records_) {
    const bool may_stay = std::exchange(record.may_stay, record.is_up) && !draining.contains(key);
    const TimePoint until = record.since + (record.is_up ? kSteadyAfter : kGoneAfter);
    if (!record.flaps || until <= now) continue;
    next_ = std::min(next_, until);
    record.may_stay = record.is_up ? !groups_stable.contains(group_of(key))
                                   : may_stay && !groups_up.contains(group_of(key));
    if (record.may_stay) choice.listed.push_back(record.instance);
  }
  return choice;
}

}  // namespace muster::cli
