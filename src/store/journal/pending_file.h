#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::store {

// The file events.db-pending. While the thread that writes the event journal (events.db) waits for
// an fsync, new events are stored here, so that they survive a crash of the agent. The file is
// never synced, so it may not survive a power failure. All methods block on disk I/O.
class PendingFile {
 public:
  static constexpr char kSuffix[] = "-pending";

  // Identifies the journal writes (batches) that the pending file follows. The file is replayed
  // only if the journal's last batch is `previous` or `delayed`. If the journal ends earlier,
  // replaying would hide a gap in the events. If it ends later, it already has all entries of the
  // file.
  struct Link {
    uint64_t previous = 0;  // the id of the journal's last completed write; 0 for a new journal
    uint64_t delayed = 0;   // the id of the journal write that is waiting for the disk
  };

  explicit PendingFile(const std::string& folder) : path_(folder + "/events.db" + kSuffix) {}

  // Replace() starts a new file with `batch.entries` and `batch.senders`, and Append() adds them to
  // the existing file. Append() fails if the file already has `bytes_max` bytes. After an error,
  // the file can end in a partial batch, so the caller must not append to it again.
  absl::Status Replace(const JournalBatch& batch, const Link& link, const JournalTime& now) const;
  absl::Status Append(const JournalBatch& batch, const Link& link, const JournalTime& now,
                      size_t bytes_max) const;

  // Returns the entries to replay into the journal: those after the position `after`, with their
  // senders and retained values. Reading stops at a partial or corrupt batch. `stamp` is the id of
  // the journal's last batch. The result is empty if the file is missing, or if `stamp` matches
  // neither id of the Link with which the file was written.
  absl::StatusOr<JournalBatch> Read(uint64_t stamp, const Sequence& after,
                                    const JournalTime& now) const;

  // Deletes the file. A failure is harmless, because Read() skips entries that the journal has.
  void Remove() const;

 private:
  std::string path_;
};

}  // namespace muster::store
