#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/journal/journal_tables.h"
#include "src/store/journal/journal_trimmer.h"
#include "src/store/journal/pending_file.h"
#include "src/store/sqlite/sqlite_connection.h"

namespace muster::store {

// The file events.db in the data folder: the last events in order, the newest event of each sender,
// the retained set, and the cursors. All calls wait for the disk, so use it off the loop, and on
// one thread at a time.
//
// It is a SQLite file in WAL mode, without a sync for each batch. So a killed agent loses nothing
// that was written; a power cut can lose what came after Sync(). README.md has the reasons.
class Journal {
 public:
  // Load() returns all senders and removals up to this age, and the UserEvent::kRemovalsMax older
  // removals with the highest rank. That is more than the core keeps, so the core decides.
  static constexpr Duration kMemory = Duration::Seconds(8 * 24 * 3600);

  // Write() notes the time at most this often, so that the next run knows how long it was away. An
  // idle agent must call it at least once a day.
  static constexpr Duration kLifeSignEvery = Duration::Seconds(3600);

  Journal(const std::string& folder, const JournalLimits& limits)
      : path_(folder + "/events.db"), pending_(folder), limits_(limits) {}
  Journal(const Journal&) = delete;
  Journal& operator=(const Journal&) = delete;

  // What the file records about its last batch.
  struct Label {
    // Identifies the batch among those of all journals, for PendingFile::Link. 0: there is none.
    uint64_t stamp = 0;
    bool keeps_removals = false;  // no member let removals expire
  };
  static uint64_t NextStamp(uint64_t previous, const JournalTime& now);

  struct Contents {
    Label label;
    JournalBatch state;  // all that the core and the cursors need
    // Since the last run, or a little longer: see kLifeSignEvery. Max(): the file is new.
    Duration away = Duration::Max();
    Sequence newest;  // the highest place that an entry or a cursor names
  };
  // Reads the file at the start. This also works on a full or read-only disk. A damaged file is
  // renamed, as presence.db is. A missing one is no error: the first Write() creates it. After any
  // other error, later calls fail with it, because this run knows nothing of the file. Events that
  // a crash has left in the PendingFile are first moved into the journal, if they continue it.
  absl::StatusOr<Contents> Load(const JournalTime& now);
  // Another try, after Load() has failed. The places of this run are above `start`. Fails for good
  // if only a new run can continue the file.
  absl::StatusOr<Contents> LoadLate(const JournalTime& now, const Sequence& start);

  // Writes a batch. Then drops the oldest events beyond the limits. After an error, try again: the
  // disk may be full only for a while. An empty batch is a sign of life.
  absl::Status Write(const JournalBatch& batch, const JournalTime& now,
                     const Label& label = {0, false});

  // Makes all batches until now safe from a power cut. It writes nothing new.
  absl::Status Sync();

  // The next `max` shown entries after `after`, in order. Leaves out an event if a later one has
  // the same name and key. In the place of dropped events there is a gap for each sender. It can
  // begin too early, but never too late.
  absl::StatusOr<std::vector<JournalEntry>> Read(const Sequence& after, size_t max);

  // Syncs, and writes the log back. Later calls open the file again.
  void Close();

  // Goes on with a new file, after `move_away` has moved the closed one. If that fails, so do all
  // later calls.
  absl::Status BeginAnew(const std::function<absl::Status()>& move_away, const JournalTime& now);

  // What users must know, since the last call: a damaged file was replaced.
  std::vector<std::string> TakeNotices() { return std::exchange(notices_, {}); }

 private:
  absl::Status Use(SqliteConnection opened);
  absl::Status Open(const JournalTime& now, Contents* contents);
  absl::Status OpenToRead();
  absl::Status LoadWithoutRoom(const absl::Status& failure, const JournalTime& now,
                               Contents* contents);
  absl::Status RecoverPending(const JournalTime& now, Contents* contents);
  absl::Status ReadAll(const JournalTime& now, Contents* contents);
  // Leaves out what the core has forgotten, and returns its keys.
  absl::Status ReadState(const JournalTime& now, JournalBatch* state,
                         std::vector<std::string>* forgotten);
  absl::Status OpenToWrite();
  // For the trimmer. Also adds them to `entries`, unless that is null.
  absl::Status CountRows(std::vector<JournalEntry>* entries);
  absl::Status WriteAll(const JournalBatch& batch);
  absl::Status EraseForgotten(const JournalTime& now);
  absl::Status Judge(absl::Status status);
  void Rest();

  const std::string path_;
  const PendingFile pending_;
  const JournalLimits limits_;
  absl::Status unusable_ = absl::FailedPreconditionError("events.db was not loaded");
  bool needs_restart_ = false;  // LoadLate() is of no use
  absl::Status sync_error_;     // of Load() or Close(); the next Sync() returns it
  std::vector<std::string> notices_;
  JournalClock clock_;
  std::optional<TimePoint> life_sign_;  // the last one of this run
  bool keeps_removals_ = false;         // in that life sign
  TimePoint swept_at_;                  // the last EraseForgotten(); valid if `life_sign_` is set
  bool can_write_ = false;
  std::optional<SqliteConnection> connection_;
  std::optional<JournalTables> tables_;
  std::optional<JournalTrimmer> trimmer_;  // unset: the rows must be counted first
};

}  // namespace muster::store
