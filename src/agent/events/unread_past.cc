#include "src/agent/events/unread_past.h"

#include <utility>

#include "src/store/journal/journal_trimmer.h"

namespace muster::agent {

std::optional<store::JournalEntry> UnreadPast::PassOver(const HostId& sender,
                                                        const Sequence& last) {
  if (!is_read_) {
    passed_[sender] = last;
    return std::nullopt;
  }
  Sequence& known = known_[sender];
  if (last <= known) return std::nullopt;
  store::JournalEntry gap;
  gap.kind = store::JournalEntry::Kind::kGap;
  gap.sender = sender;
  gap.first = known.is_set() ? known.Next() : Sequence{1, 1};
  gap.last = last;
  known = last;
  return gap;
}

std::vector<store::JournalEntry> UnreadPast::Read(const store::JournalBatch& past,
                                                  const std::optional<Sequence>& skipped_after) {
  is_read_ = true;
  for (const store::JournalSender& sender : past.senders) known_[sender.sender] = sender.last;
  store::LostEvents lost;
  for (const store::JournalEntry& entry : past.entries) {
    if (skipped_after && entry.place > *skipped_after && entry.is_shown) lost.Add(entry);
  }
  std::vector<store::JournalEntry> gaps = lost.Take();
  for (const auto& [sender, last] : std::exchange(passed_, {})) {
    if (auto gap = PassOver(sender, last)) gaps.push_back(*std::move(gap));
  }
  return gaps;
}

}  // namespace muster::agent
