#include "src/api/context/change_logs.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace muster::api {

void VerdictLog::Note(TimePoint at, const core::Event& event) {
  if (std::ranges::count(kTypes, event.type) == 0) return;
  if (all_.size() == kMax) all_.pop_front();
  all_.push_back({event.member, at, event.type, event.by, event.reason});
}

std::vector<VerdictLog::Verdict> VerdictLog::Of(const HostId& member, size_t max) const {
  std::vector<Verdict> found;
  for (auto verdict = all_.rbegin(); verdict != all_.rend() && found.size() < max; ++verdict) {
    if (verdict->member == member) found.push_back(*verdict);
  }
  return found;
}

void CandidateLog::Note(TimePoint at, const core::Event& event) {
  using core::EventType;
  if (!event.record) return;  // it is about no member
  const bool was_up = event.type != EventType::kMemberJoined && wire::IsUp(event.from);
  const bool is_up = wire::IsUp(event.to);
  const bool has_new_tags =
      event.type == EventType::kMemberUpdated || event.type == EventType::kMemberRestarted;
  if (was_up == is_up && !(is_up && has_new_tags)) return;
  Add({at, false, has_new_tags, "", 0, event.record->attributes.tags});
}

void CandidateLog::Note(TimePoint at, const ServiceChange& change) {
  const ServiceInstance& service = change.instance;
  const bool was_up = change.before == ServiceStatus::kUp;
  const bool is_up = service.status == ServiceStatus::kUp;
  if (was_up || is_up) Add({at, true, was_up && is_up, service.name, service.port, service.tags});
}

void CandidateLog::Add(Change change) {
  if (changes_.size() == kMax) {
    begin_ = changes_.front().at;
    changes_.pop_front();
  }
  changes_.push_back(std::move(change));
}

TimePoint CandidateLog::LastChange(const ServiceFilter& filter) const {
  for (auto change = changes_.rbegin(); change != changes_.rend(); ++change) {
    // A member may have moved to another zone.
    if (filter.near_min() > 0 && !change->is_service && change->has_new_tags) return change->at;
    if (change->is_service != filter.has_name()) continue;
    if (change->is_service && !filter.MatchesName(change->service, change->port)) continue;
    const bool counts =
        change->has_new_tags ? !filter.tags().is_empty() : filter.tags().Matches(change->tags);
    if (counts) return change->at;
  }
  return begin_;
}

}  // namespace muster::api
