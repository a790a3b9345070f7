#include "src/store/journal/journal_trimmer.h"

#include <algorithm>
#include <utility>

#include "src/base/status_macros.h"

namespace muster::store {

void LostEvents::Add(const JournalEntry& entry) {
  if (index_.Insert(entry.sender, gaps_.size())) {
    gaps_.push_back(entry);
    gaps_.back().kind = JournalEntry::Kind::kGap;
    gaps_.back().first = entry.event ? entry.event->sequence : entry.first;
  }
  JournalEntry& gap = gaps_[*index_.Find(entry.sender)];
  gap.place = entry.place;
  gap.time_us = entry.time_us;
  gap.first = std::min(gap.first, entry.event ? entry.event->sequence : entry.first);
  gap.last = std::max(gap.last, entry.event ? entry.event->sequence : entry.last);
  gap.event = nullptr;
}

std::vector<JournalEntry> LostEvents::Take() {
  index_.clear();
  std::sort(gaps_.begin(), gaps_.end(),
            [](const JournalEntry& a, const JournalEntry& b) { return a.place < b.place; });
  return std::exchange(gaps_, {});
}

JournalTrimmer::JournalTrimmer(const JournalLimits& limits)
    : limit_{limits.events_max, limits.bytes_max},
      quarter_{limits.events_max / 4, limits.bytes_max / 4} {}

void JournalTrimmer::Count(const JournalEntry& entry) {
  if (!entry.event) {
    ++gaps_;
    return;
  }
  Share& share = shares_[entry.sender.hi];
  for (Share* each : {&share, &total_}) {
    ++each->events;
    each->bytes += entry.event->BytesIn(limit_.bytes);
  }
  if (share.Exceeds(quarter_)) greedy_.insert(entry.sender.hi);
}

absl::Status JournalTrimmer::Trim(JournalTables* tables) {
  for (const uint64_t sender_hi : std::exchange(greedy_, {})) {
    MUSTER_RETURN_IF_ERROR(
        DropOldest(tables, sender_hi, shares_[sender_hi], quarter_.LessASixteenth()));
  }
  if (total_.Exceeds(limit_)) {
    MUSTER_RETURN_IF_ERROR(DropOldest(tables, std::nullopt, total_, limit_.LessASixteenth()));
  }
  return gaps_ > gaps_limit_ ? UniteGaps(tables) : absl::OkStatus();
}

absl::Status JournalTrimmer::DropOldest(JournalTables* tables, std::optional<uint64_t> sender_hi,
                                        const Share& share, const Share& limit) {
  std::vector<JournalEntry> dropped;
  Share left = share;
  const auto take = [&](JournalEntry entry) {
    if (!left.Exceeds(limit)) return false;
    if (sender_hi && entry.sender.hi != *sender_hi) return true;
    --left.events;
    left.bytes -= entry.event->BytesIn(limit_.bytes);
    dropped.push_back(std::move(entry));
    return true;
  };
  MUSTER_RETURN_IF_ERROR(tables->Visit(
      sender_hi ? JournalTables::kEventsOf : JournalTables::kEvents, sender_hi, take));
  LostEvents lost;
  for (const JournalEntry& entry : dropped) {
    Share& own = shares_[entry.sender.hi];
    for (Share* each : {&own, &total_}) {
      --each->events;
      each->bytes -= entry.event->BytesIn(limit_.bytes);
    }
    if (own.events == 0) shares_.Erase(entry.sender.hi);
    // Readers do not miss what they would have skipped.
    MUSTER_ASSIGN_OR_RETURN(const bool is_replaced, tables->IsReplaced(entry));
    if (entry.is_shown && !is_replaced) lost.Add(entry);
  }
  MUSTER_RETURN_IF_ERROR(tables->EraseEntries(dropped));
  return AddGaps(tables, lost.Take());
}

absl::Status JournalTrimmer::UniteGaps(JournalTables* tables) {
  std::vector<JournalEntry> oldest;
  MUSTER_RETURN_IF_ERROR(tables->Visit(JournalTables::kGaps, {}, [&](JournalEntry gap) {
    oldest.push_back(std::move(gap));
    return oldest.size() <= gaps_ / 2;
  }));
  LostEvents lost;
  for (const JournalEntry& gap : oldest) lost.Add(gap);
  MUSTER_RETURN_IF_ERROR(tables->EraseEntries(oldest));
  gaps_ -= oldest.size();
  MUSTER_RETURN_IF_ERROR(AddGaps(tables, lost.Take()));
  // With very many senders, there is little to unite.
  gaps_limit_ = std::max(kGapsMax, 2 * gaps_);
  return absl::OkStatus();
}

absl::Status JournalTrimmer::AddGaps(JournalTables* tables, const std::vector<JournalEntry>& gaps) {
  for (const JournalEntry& gap : gaps) MUSTER_RETURN_IF_ERROR(tables->AddEntry(gap));
  gaps_ += gaps.size();
  return absl::OkStatus();
}

}  // namespace muster::store
