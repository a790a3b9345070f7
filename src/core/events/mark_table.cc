#include "src/core/events/mark_table.h"

#include <algorithm>

#include "src/base/check.h"
#include "src/base/hash.h"

namespace muster::core::events {
namespace {

uint32_t HashOf(const Mark& mark) {
  const uint64_t latest = HashCombine(mark.latest.epoch, mark.latest.number);
  return static_cast<uint32_t>(HashCombine(mark.subject.Hash(), latest));
}

size_t SumOf(const HostId& subject) { return Prefix().ChildOf(subject); }

// More marks take more bytes than the sums of their children.
constexpr size_t kListedPerChild = 8;

}  // namespace

const Mark* MarkTable::Find(const HostId& subject) const {
  const auto found = marks_.find(subject);
  return found == marks_.end() ? nullptr : &*found;
}

const Mark* MarkTable::FindSender(uint64_t half) const {
  const auto found = marks_.lower_bound(HostId{half, 0});
  return found == marks_.end() || found->subject.hi != half ? nullptr : &*found;
}

const Mark* MarkTable::After(uint64_t half) const {
  const auto found = marks_.upper_bound(HostId{half, UINT64_MAX});
  return found == marks_.end() ? nullptr : &*found;
}

Sequence MarkTable::LatestOf(const HostId& subject) const {
  if (const Mark* mark = Find(subject)) return mark->latest;
  const auto found = dormant_.find(subject);
  return found == dormant_.end() ? Sequence() : found->latest;
}

void MarkTable::Count(const Mark& mark, bool is_there) {
  const uint32_t hash = is_there ? HashOf(mark) : -HashOf(mark);
  digest_ += hash;
  sums_[SumOf(mark.subject)] += hash;
}

void MarkTable::Set(const Mark& mark) {
  Erase(mark.subject);
  marks_.insert(mark);
  Count(mark, true);
}

void MarkTable::Erase(const HostId& subject) {
  if (const auto old = marks_.extract(subject)) Count(old.value(), false);
  dormant_.erase(subject);
}

void MarkTable::SetDormant(const HostId& subject, bool is_dormant) {
  const auto moved = (is_dormant ? marks_ : dormant_).extract(subject);
  if (!moved) return;
  Count(moved.value(), !is_dormant);
  (is_dormant ? dormant_ : marks_).insert(moved.value());
}

std::vector<HostId> MarkTable::SilentSince(TimePoint time) const {
  std::vector<HostId> silent;
  for (const Mark& mark : marks_) {
    if (!mark.is_value && mark.sent_at < time) silent.push_back(mark.subject);
  }
  return silent;
}

Ask MarkTable::Sums() const {
  Ask ask;
  std::ranges::copy(sums_, ask.sums);
  return ask;
}

std::vector<Mark> MarkTable::Differing(const Ask& theirs,
                                       const std::function<bool(const Mark&)>& is_hidden) const {
  std::vector<Mark> differing;
  auto it = marks_.upper_bound(HostId{theirs.after, UINT64_MAX});
  while (it != marks_.end() && differing.size() < kMarksMax) {
    if (const size_t sum = SumOf(it->subject); sums_[sum] == theirs.sums[sum]) {
      it = marks_.upper_bound(HostId{Prefix().Child(sum).last(), UINT64_MAX});
      continue;
    }
    if (!is_hidden || !is_hidden(*it)) differing.push_back(*it);
    ++it;
  }
  return differing;
}

TreeAsk MarkTable::SumsOf(const Prefix& prefix) const {
  if (prefix.depth == 0) return {prefix, sums_};
  TreeAsk ask{prefix};
  for (auto it = marks_.lower_bound(HostId{prefix.first, 0});
       it != marks_.end() && it->subject.hi <= prefix.last(); ++it) {
    ask.sums[prefix.ChildOf(it->subject)] += HashOf(*it);
  }
  return ask;
}

TreeAnswer MarkTable::Compare(const TreeAsk& theirs) const {
  const TreeAsk ours = SumsOf(theirs.prefix);
  TreeAnswer answer{theirs.prefix, marks_.size()};
  for (size_t i = 0; i < kSums; ++i) {
    if (ours.sums[i] == theirs.sums[i]) continue;
    const Prefix child = theirs.prefix.Child(i);
    const size_t before = answer.marks.size();
    const size_t most = std::min(before + kListedPerChild, kMarksMax);
    auto it = marks_.lower_bound(HostId{child.first, 0});
    const auto has_more = [&] { return it != marks_.end() && it->subject.hi <= child.last(); };
    while (has_more() && answer.marks.size() < most) answer.marks.push_back(*it++);
    if (!has_more() || child.depth > Prefix::kDepthMax) continue;
    answer.marks.resize(before);
    answer.deeper |= uint64_t{1} << i;
  }
  return answer;
}

void MarkTable::Check() const {
  uint32_t digest = 0;
  std::array<uint32_t, kSums> sums = {};
  for (const Mark& mark : marks_) {
    MUSTER_CHECK(mark.latest.is_set() && !dormant_.contains(mark.subject));
    digest += HashOf(mark);
    sums[SumOf(mark.subject)] += HashOf(mark);
  }
  MUSTER_CHECK(digest == digest_ && sums == sums_);
}

}  // namespace muster::core::events
