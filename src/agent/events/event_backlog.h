#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// What is not on disk yet, in order: the batch that is being written, and what came since.
class EventBacklog {
 public:
  explicit EventBacklog(const store::JournalLimits& limits) : limits_(limits) {}

  // The next batch, to add to it. The places of its entries rise.
  store::JournalBatch& next() { return next_; }
  bool has_next() const;
  void Add(store::JournalEntry entry);
  // Of the events that were added to the next batch.
  size_t next_bytes() const { return next_bytes_; }

  bool is_writing() const { return is_writing_; }
  // The batch stays as it is until EndWrite, so another thread can read it.
  const store::JournalBatch& BeginWrite();
  // If it was not written, it becomes a part of the next batch.
  void EndWrite(bool is_written);

  // The first entry after this place; null if there is none. Valid until the next change.
  const store::JournalEntry* After(const Sequence& place) const;

  // Returns the entries after this place, and the newest mark of each sender.
  store::JournalBatch CopyAfter(const Sequence& place);

  // For a disk that fails for long: if the next batch has more entries than the limits allow, gaps
  // take the place of the entries up to `shown`.
  void Shorten(const Sequence& shown);

 private:
  const store::JournalLimits limits_;
  store::JournalBatch writing_;
  bool is_writing_ = false;
  store::JournalBatch next_;
  size_t next_bytes_ = 0;
  size_t writing_bytes_ = 0;
};

// The order of events as readers see it. Entries are written before they are shown. Member events
// are not written, but wait for the entries before them.
class EventStream {
 public:
  using Publish = std::function<void(const Sequence& place)>;

  // Starts with the place after this one.
  explicit EventStream(const Sequence& last) : last_place_(last), newest_(last) {}

  // The place of an entry that will be shown later.
  Sequence PlaceEntry() { return last_entry_ = last_place_ = last_place_.Next(); }
  // Runs `publish` with the event's place: at once, if all entries until now have been shown.
  void PlaceOther(Publish publish);
  // Shows the next entry, and what has waited for it.
  void Show(const store::JournalEntry& entry);

  void Listen(std::function<void(const store::JournalEntry&)> listener) {
    listener_ = std::move(listener);
  }
  bool has_listener() const { return listener_ != nullptr; }

  const Sequence& newest() const { return newest_; }  // readers have seen all until here
  bool is_anybody_waiting() const { return !waiting_.empty(); }

 private:
  struct Waiting {
    Sequence after;  // the entry before it
    Sequence place;
    Publish publish;
  };

  Sequence last_place_;
  Sequence last_entry_;
  Sequence newest_;
  Sequence shown_entry_;
  std::deque<Waiting> waiting_;
  std::function<void(const store::JournalEntry&)> listener_;
};

}  // namespace muster::agent
