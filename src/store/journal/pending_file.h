#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::store {

// The file events.db-pending. It stores events while the thread of the journal waits for an fsync,
// so that they survive a crash of the agent. It is never synced. All calls block on the disk.
class PendingFile {
 public:
  static constexpr char kSuffix[] = "-pending";

  // Ties the pending file to a state of the journal by two stamps (unique batch ids). The file
  // continues the journal without a gap only if the journal's last batch is `previous` or
  // `delayed`. The batch after `delayed` contains all the remaining entries of the file.
  struct Link {
    uint64_t previous = 0;  // the id of the last batch that was written; 0 if the journal is new
    uint64_t delayed = 0;   // the id of the batch that is being written
  };

  explicit PendingFile(const std::string& folder) : path_(folder + "/events.db" + kSuffix) {}

  // Replace() and Append() write the entries and the senders of `batch`. Append() fails if the file
  // already has `bytes_max` bytes. After an error, the file can end in a partial batch, so do not
  // append to it.
  absl::Status Replace(const JournalBatch& batch, const Link& link, const JournalTime& now) const;
  absl::Status Append(const JournalBatch& batch, const Link& link, const JournalTime& now,
                      size_t bytes_max) const;

  // Returns the entries after the position `after`, with their senders and retained values. It
  // stops at a partial or corrupt batch. The result is empty if the file is missing, or if its Link
  // does not contain `stamp`, the stamp of the journal's last batch.
  absl::StatusOr<JournalBatch> Read(uint64_t stamp, const Sequence& after,
                                    const JournalTime& now) const;

  // Deletes the file. A failure is harmless, because Read() skips entries that the journal has.
  void Remove() const;

 private:
  std::string path_;
};

}  // namespace muster::store
