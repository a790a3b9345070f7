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

// Tracks which backlog entries are stored, and limits how long the others wait for the disk. A
// journal batch can be stuck behind an fsync. After a quarter of the timeout, its entries and all
// later ones are therefore copied to the pending file, which counts as stored. If neither write
// finishes within the timeout, `on_late` is called.
class BatchWatch {
 public:
  // A position in the sequence of journal entries that this process has queued for writing.
  struct Mark {
    Sequence place;
    Sequence own;       // the sequence of the last local event up to this position
    size_t events = 0;  // the number of events up to this position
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

  // Records the start of a journal write, and returns the mark to pass to EndBatch(). Set
  // `may_copy` to false while the journal is failing, because the next start might not find entries
  // that were copied to the pending file.
  Mark BeginBatch(const store::PendingFile::Link& link, bool may_copy);
  // Suspends copying while the journal and the pending file are moved to an archive. Returns the
  // mark to pass to EndMove().
  Mark BeginMove();
  void EndBatch(const Mark& mark, bool is_written);
  void EndMove(const Mark& mark, bool is_written);
  // If the pending file is being written, returns true and runs `then` after that write.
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
  runtime::Timer late_timer_;      // active while entries wait for a write that is in progress
  store::PendingFile::Link link_;  // ties the pending file to the journal write in progress
  Mark added_;
  Mark stored_;
  bool copies_ = false;  // the journal write is slow, so entries are copied to the pending file
  bool is_late_ = false;
  bool is_moving_ = false;
};

}  // namespace muster::agent
