#include "src/agent/events/event_backlog.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "src/base/ids.h"
#include "src/store/journal/journal_trimmer.h"

namespace muster::agent {
namespace {

using store::JournalBatch;
using store::JournalEntry;

// Keeps the last one of all items with the same key.
template <typename Item, typename KeyOf>
void KeepLast(std::vector<Item>* items, const KeyOf& key_of) {
  if (items->size() < 2) return;
  absl::flat_hash_set<decltype(key_of(items->front()))> seen;
  const auto is_new = [&](const Item& item) { return seen.insert(key_of(item)).second; };
  // From the back: the last ones move to the end, in their order.
  const auto kept = std::stable_partition(items->rbegin(), items->rend(), is_new);
  items->erase(items->begin(), kept.base());
}

void KeepLastValues(std::vector<UserEventRef>* values) {
  KeepLast(values,
           [](const UserEventRef& event) { return std::make_pair(event->name, event->key); });
}

void KeepLastMarks(std::vector<store::JournalSender>* senders) {
  KeepLast(senders, [](const store::JournalSender& sender) { return sender.sender; });
}

template <typename Item>
void Append(std::vector<Item>* items, std::vector<Item>* more) {
  std::move(more->begin(), more->end(), std::back_inserter(*items));
}

const JournalEntry* FindAfter(const std::vector<JournalEntry>& entries, const Sequence& place) {
  const auto found = std::ranges::upper_bound(entries, place, std::less(), &JournalEntry::place);
  return found == entries.end() ? nullptr : &*found;
}

}  // namespace

bool EventBacklog::has_next() const {
  return !next_.entries.empty() || !next_.senders.empty() || !next_.retained.empty() ||
         !next_.cursors.empty() || !next_.ended_cursors.empty();
}

void EventBacklog::Add(JournalEntry entry) {
  if (entry.event) next_bytes_ += entry.event->bytes();
  next_.entries.push_back(std::move(entry));
}

const JournalBatch& EventBacklog::BeginWrite() {
  writing_bytes_ = std::exchange(next_bytes_, 0);
  writing_ = std::exchange(next_, {});
  is_writing_ = true;
  KeepLastMarks(&writing_.senders);
  KeepLastValues(&writing_.retained);
  KeepLast(&writing_.cursors, [](const store::JournalCursor& cursor) { return cursor.name; });
  return writing_;
}

void EventBacklog::EndWrite(bool is_written) {
  is_writing_ = false;
  JournalBatch batch = std::exchange(writing_, {});
  if (is_written) return;
  next_bytes_ += writing_bytes_;
  Append(&batch.entries, &next_.entries);
  Append(&batch.senders, &next_.senders);
  Append(&batch.retained, &next_.retained);
  // Within a batch, a cursor outlives its end. But these ends came later.
  std::erase_if(batch.cursors, [this](const store::JournalCursor& cursor) {
    return std::ranges::count(next_.ended_cursors, cursor.name) > 0;
  });
  Append(&batch.cursors, &next_.cursors);
  Append(&batch.ended_cursors, &next_.ended_cursors);
  next_ = std::move(batch);
}

const JournalEntry* EventBacklog::After(const Sequence& place) const {
  const JournalEntry* const found = FindAfter(writing_.entries, place);
  return found != nullptr ? found : FindAfter(next_.entries, place);
}

JournalBatch EventBacklog::CopyAfter(const Sequence& place) {
  JournalBatch copy;
  for (const JournalEntry* entry = After(place); entry != nullptr; entry = After(entry->place)) {
    copy.entries.push_back(*entry);
  }
  KeepLastMarks(&next_.senders);
  copy.senders = writing_.senders;
  copy.senders.insert(copy.senders.end(), next_.senders.begin(), next_.senders.end());
  return copy;
}

void EventBacklog::Shorten(const Sequence& shown) {
  KeepLastValues(&next_.retained);
  size_t bytes = 0;
  for (const JournalEntry& entry : next_.entries)
    bytes += entry.event ? entry.event->BytesIn(limits_.bytes_max) : 0;
  if (next_.entries.size() <= limits_.events_max && bytes <= limits_.bytes_max) return;
  store::LostEvents lost;
  auto rest = next_.entries.begin();
  for (; rest != next_.entries.end() && rest->place <= shown; ++rest) {
    if (rest->is_shown) lost.Add(*rest);
  }
  std::vector<JournalEntry> entries = lost.Take();
  std::move(rest, next_.entries.end(), std::back_inserter(entries));
  next_.entries = std::move(entries);
}

void EventStream::PlaceOther(Publish publish) {
  last_place_ = last_place_.Next();
  if (waiting_.empty() && last_entry_ <= shown_entry_) {
    newest_ = last_place_;
    publish(newest_);
  } else {
    waiting_.push_back({last_entry_, last_place_, std::move(publish)});
  }
}

void EventStream::Show(const store::JournalEntry& entry) {
  newest_ = shown_entry_ = entry.place;
  if (entry.is_shown && listener_) listener_(entry);
  while (!waiting_.empty() && waiting_.front().after <= shown_entry_) {
    const Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    newest_ = next.place;
    next.publish(newest_);
  }
}

}  // namespace muster::agent
