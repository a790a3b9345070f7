#pragma once

#include <uv.h>

#include <cstddef>
#include <functional>
#include <string>

#include "src/agent/events/event_backlog.h"
#include "src/base/user_event.h"
#include "src/runtime/loop/worker.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/journal/pending_file.h"

namespace muster::agent {

// Copies unwritten events to events.db-pending while a write to the event journal is slow, so that
// they survive a crash of the agent. It has its own thread, which never calls fsync, and which
// starts with the first write. Call Write() only if can_write() is true, and do not destroy this
// object while its thread has work (see WhenIdle()).
class PendingWriter {
 public:
  PendingWriter(uv_loop_t* loop, const std::string& folder, const store::JournalLimits& limits)
      : file_(folder), bytes_max_(limits.bytes_max), worker_(loop) {}

  bool is_writing() const { return is_writing_; }
  // Returns false during a write, and from a failed write until the next OnJournalWritten().
  bool can_write() const { return !is_writing_ && !has_failed_; }
  // Writes the entries of `backlog` that events.db-pending does not have yet. `last` is the
  // position of the newest entry in `backlog`. `done` runs later, on the event loop.
  void Write(EventBacklog* backlog, const Sequence& last, const store::PendingFile::Link& link,
             const store::JournalTime& now, std::function<void(bool is_written)> done);
  // Records that the event journal contains all entries up to `last`, and removes events.db-pending
  // if it has no later entry. The next Write() replaces that file instead of appending to it, so
  // that the file stays small.
  void OnJournalWritten(const Sequence& last);
  // Runs `done` when the writes in progress have ended.
  void WhenIdle(std::function<void()> done);

 private:
  const store::PendingFile file_;
  const size_t bytes_max_;
  runtime::Worker worker_;
  // The position of the last entry queued for events.db-pending. It is unset while that file is not
  // in use.
  Sequence last_;
  bool appends_ = false;
  bool is_writing_ = false;
  bool has_failed_ = false;
};

}  // namespace muster::agent
