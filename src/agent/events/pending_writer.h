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

// Copies the backlog to the store::PendingFile while a batch of the journal is delayed. It has its
// own thread, which never calls fsync, and which starts with the first write.
class PendingWriter {
 public:
  PendingWriter(uv_loop_t* loop, const std::string& folder, const store::JournalLimits& limits)
      : file_(folder), bytes_max_(limits.bytes_max), worker_(loop) {}

  bool is_writing() const { return is_writing_; }
  // Returns false during a write, and from a failed write until the next OnJournalWritten().
  bool can_write() const { return !is_writing_ && !has_failed_; }
  // Writes the entries of the backlog that the file does not have yet. The backlog ends at `last`.
  // `done` runs later, on the loop.
  void Write(EventBacklog* backlog, const Sequence& last, const store::PendingFile::Link& link,
             const store::JournalTime& now, std::function<void(bool is_written)> done);
  // Records that the journal contains all entries up to `last`. The next write replaces the file,
  // so that it never grows beyond the backlog of one batch.
  void OnJournalWritten(const Sequence& last);
  // Runs `done` when the writes in progress have ended.
  void WhenIdle(std::function<void()> done);

 private:
  const store::PendingFile file_;
  const size_t bytes_max_;
  runtime::Worker worker_;
  Sequence last_;  // the last entry passed to the file; unset if there is no file
  bool appends_ = false;
  bool is_writing_ = false;
  bool has_failed_ = false;
};

}  // namespace muster::agent
