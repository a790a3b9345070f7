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
  // A position in the sequence of entries that this process has added.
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

  // Call it for each entry of the backlog, and then Check().
  void Add(const store::JournalEntry& entry, bool is_own);
  void Check();

  // Both return the mark to pass to the matching End method. Set `may_copy` to false while the
  // journal is failing, because the next start might not find the copy.
  Mark BeginBatch(const store::PendingFile::Link& link, bool may_copy);
  Mark BeginMove();  // for archiving the journal, which also moves the pending file
  void EndBatch(const Mark& mark, bool is_written);
  void EndMove(const Mark& mark, bool is_written);
  // Returns false if no copy is being written. Otherwise `then` runs when that has ended.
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
  store::PendingFile::Link link_;  // of the current batch
  Mark added_;
  Mark stored_;
  bool copies_ = false;  // the current batch is slow
  bool is_late_ = false;
  bool is_moving_ = false;
};

}  // namespace muster::agent
