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

namespace {

uint32_t Begin(const HostId& id) { return static_cast<uint32_t>(id.hi >> 32); }

}  // namespace

std::vector<std::string> Accusers::NamesOf(uint32_t by) {
  if (by == 0) return {};
  std::vector<std::string> names = Find(by);
  // Members have come or moved since, or the accuser is gone.
  if (names.empty() && version_ != backend_->version()) {
    Rebuild();
    names = Find(by);
  }
  return names;
}

std::vector<std::string> Accusers::Find(uint32_t by) const {
  std::vector<std::string> names;
  for (auto it = std::lower_bound(index_.begin(), index_.end(), std::pair(by, uint32_t{0}));
       it != index_.end() && it->first == by; ++it) {
    const size_t position = it->second;
    if (position < backend_->size() && Begin(backend_->view(position).id()) == by) {
      names.push_back(backend_->DisplayName(position));
    }
  }
  return names;
}

void Accusers::Rebuild() {
  index_.clear();
  index_.reserve(backend_->size());
  for (size_t i = 0; i < backend_->size(); ++i) {
    index_.emplace_back(Begin(backend_->view(i).id()), static_cast<uint32_t>(i));
  }
  std::sort(index_.begin(), index_.end());
  version_ = backend_->version();
}

}  // namespace muster::api
