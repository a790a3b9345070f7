#include "src/cli/feed/flap_filter.h"

#include <algorithm>
#include <set>

namespace muster::cli {

bool FlapFilter::Note(TimePoint now, bool is_up, Record* record) {
  // Before the change, so that a steady time counts even if nobody has looked at its end.
  if (record->flaps && record->is_up && now - record->since >= kSteadyAfter) {
    record->flaps = false;
    record->falls.resize(kFalls - 1);
  }
  if (std::exchange(record->is_up, is_up) == is_up) return false;
  record->since = now;
  if (is_up) return false;
  record->falls.push_front(now);
  if (record->falls.size() < kFalls) return false;
  record->falls.resize(kFalls);
  return now - record->falls.back() <= kFallsWithin && !std::exchange(record->flaps, true);
}

FlapFilter::Choice FlapFilter::Choose(TimePoint now, std::vector<Instance> up, bool by_service) {
  std::erase_if(records_, [now](const auto& each) {
    return !each.second.is_up && now - each.second.since > kFallsWithin;
  });
  std::set<Key> keys;
  for (const Instance& each : up) {
    keys.insert(KeyOf(each));
    records_[KeyOf(each)].instance = each;
  }
  Choice choice;
  std::vector<Instance> flapping;
  next_ = TimePoint::Never();
  for (auto& [key, record] : records_) {
    if (Note(now, keys.contains(key), &record)) choice.began_to_flap.push_back(record.instance);
    const TimePoint until = record.since + (record.is_up ? kSteadyAfter : kGoneAfter);
    if (!record.flaps || until <= now) continue;
    flapping.push_back(record.instance);
    next_ = std::min(next_, until);
  }
  std::erase_if(up, [this](const Instance& each) { return records_[KeyOf(each)].flaps; });
  std::set<std::string> steady;
  for (const Instance& each : up) steady.insert(each.service);
  choice.listed = std::move(up);
  for (Instance& each : flapping) {
    if (by_service ? !steady.contains(each.service) : steady.empty())
      choice.listed.push_back(std::move(each));
  }
  return choice;
}

}  // namespace muster::cli
