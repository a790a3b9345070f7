#include "src/api/context/verdict_log.h"

#include <algorithm>
#include <cstddef>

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

}  // namespace muster::api
