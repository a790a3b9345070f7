#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "src/agent/events/event_backlog.h"
#include "src/agent/events/pending_writer.h"
#include "src/base/user_event.h"
#include "src/runtime/loop/timer.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// Tracks which events have reached the disk, and limits how long the remaining events wait for it.
// A write to the event journal (a batch) can be stuck behind an fsync. After a quarter of the
// timeout, all unwritten entries are therefore copied to a second file, events.db-pending, and then
// count as stored. If neither write finishes within the timeout, Hooks::on_late is called.
//
// The caller must pass every queued entry to Add(), and enclose every journal write in BeginBatch()
// and EndBatch().
class BatchWatch {
 public:
  // A position in the sequence of journal entries that this process has queued for writing.
  struct Mark {
    Sequence place;
    // The sequence number of the last event that this host sent, up to the stream position `place`.
    Sequence own;
    // The number of events that this process has queued, up to the stream position `place`.
    size_t events = 0;
  };
  struct Hooks {
    std::function<void(const Mark& mark)> on_stored;
    std::function<void()> on_late;
  };

  // `backlog` must outlive this object.
  BatchWatch(uv_loop_t* loop, const std::string& folder, const store::JournalLimits& limits,
             uint64_t timeout_ms, EventBacklog* backlog, Hooks hooks);

  // Records an entry that was queued for the journal. Call Check() after adding entries.
  void Add(const store::JournalEntry& entry, bool is_own);
  void Check();

  // Records the start of a journal write, and returns the position of its last entry, which the
  // caller must pass to EndBatch(). `may_copy` allows entries to be copied to events.db-pending if
  // the write is slow. Pass false while journal writes are failing, because the next start uses
  // that file only if it continues the journal without a gap.
  Mark BeginBatch(const store::PendingFile::Link& link, bool may_copy);
  // Suspends writes to events.db-pending while that file and the journal are moved to an archive.
  // Returns the position of the last queued entry, which the caller must pass to EndMove().
  Mark BeginMove();
  void EndBatch(const Mark& mark, bool is_written);
  void EndMove(const Mark& mark, bool is_written);
  // If events.db-pending is being written, returns true and runs `then` after that write.
  // Otherwise, returns false and never runs `then`.
  bool AwaitCopy(std::function<void()> then);
  void Close();

  bool is_late() const { return is_late_; }
  size_t unstored_events() const { return added_.events - stored_.events; }

 private:
  void NoteStored(const Mark& mark);

  const uint64_t timeout_ms_;
  EventBacklog& backlog_;
  const Hooks hooks_;
  PendingWriter pending_;
  runtime::Timer slow_timer_;
  // Calls Hooks::on_late if queued entries have not reached the disk within `timeout_ms_`.
  runtime::Timer late_timer_;
  // The IDs of the previous and the current journal write. They are saved in events.db-pending, so
  // that the next start can tell whether that file continues the journal.
  store::PendingFile::Link link_;
  Mark added_;
  Mark stored_;
  // True while a journal write is so slow that entries are also copied to events.db-pending.
  bool copies_ = false;
  bool is_late_ = false;
  bool is_moving_ = false;
};

}  // namespace muster::agent
