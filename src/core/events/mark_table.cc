#include "src/core/events/mark_table.h"

#include "src/base/check.h"
#include "src/base/hash.h"

namespace muster::core::events {
namespace {

uint32_t HashOf(const Mark& mark) {
  const uint64_t latest = HashCombine(mark.latest.epoch, mark.latest.number);
  return static_cast<uint32_t>(HashCombine(mark.subject.Hash(), latest));
}

size_t SumOf(const HostId& subject) {
  static_assert(kSums == 1 << 6);
  return subject.hi >> 58;
}

}  // namespace

const Mark* MarkTable::Find(const HostId& subject) const {
  const auto found = marks_.find(subject);
  return found == marks_.end() ? nullptr : &found->second;
}

const Mark* MarkTable::FindSender(uint64_t half) const {
  const auto found = marks_.lower_bound({half, 0});
  return found == marks_.end() || found->first.hi != half ? nullptr : &found->second;
}

Sequence MarkTable::LatestOf(const HostId& subject) const {
  const Mark* mark = Find(subject);
  return mark == nullptr ? Sequence() : mark->latest;
}

void MarkTable::Set(const Mark& mark) {
  const auto [place, is_new] = marks_.try_emplace(mark.subject, mark);
  if (!is_new) {
    digest_ -= HashOf(place->second);
    place->second = mark;
  }
  digest_ += HashOf(mark);
}

void MarkTable::Erase(const HostId& subject) {
  const auto found = marks_.find(subject);
  if (found == marks_.end()) return;
  digest_ -= HashOf(found->second);
  marks_.erase(found);
}

std::vector<HostId> MarkTable::SilentSince(TimePoint time) const {
  std::vector<HostId> silent;
  for (const auto& [subject, mark] : marks_) {
    if (!mark.is_value && mark.sent_at < time) silent.push_back(subject);
  }
  return silent;
}

Ask MarkTable::Sums() const {
  Ask ask;
  for (const auto& [subject, mark] : marks_) ask.sums[SumOf(subject)] += HashOf(mark);
  return ask;
}

std::vector<Mark> MarkTable::Differing(const Ask& theirs,
                                       const std::function<bool(const Mark&)>& is_hidden) const {
  const Ask ours = Sums();
  std::vector<Mark> differing;
  for (auto it = marks_.upper_bound({theirs.after, UINT64_MAX}); it != marks_.end(); ++it) {
    const size_t sum = SumOf(it->first);
    if (ours.sums[sum] == theirs.sums[sum] || (is_hidden && is_hidden(it->second))) continue;
    differing.push_back(it->second);
    if (differing.size() == kMarksMax) break;
  }
  return differing;
}

void MarkTable::Check() const {
  uint32_t sum = 0;
  for (const auto& [subject, mark] : marks_) {
    MUSTER_CHECK(mark.subject == subject && mark.latest.is_set());
    sum += HashOf(mark);
  }
  MUSTER_CHECK(sum == digest_);
}

}  // namespace muster::core::events
