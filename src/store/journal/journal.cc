#include "src/store/journal/journal.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <map>
#include <string_view>
#include <utility>

#include "src/base/hash.h"
#include "src/base/status_macros.h"
#include "src/store/disk/durable_file.h"
#include "src/store/disk/error_codes.h"
#include "src/store/sqlite/sqlite_files.h"

namespace muster::store {
namespace {

// The first character of a key in the table `state`.
constexpr char kSender = 's';
constexpr char kRetained = 'r';
constexpr char kCursor = 'c';
constexpr std::string_view kLifeSign = "t";
// Versions before 0.8.0 skip these two.
constexpr char kLargeValue = 'l';
constexpr std::string_view kOwnLifeSign = "u";
// Versions before 0.13.0 skip this one.
constexpr std::string_view kLastBatch = "b";

// EraseForgotten() reads every value and removal, so it does not run with each life sign.
constexpr Duration kEraseForgottenEvery = Duration::Seconds(24 * 3600);

// A checkpoint syncs the file, so it is the only slow part of a batch. This makes it rare: the log
// grows to 4 MiB.
constexpr char kSettings[] = "PRAGMA wal_autocheckpoint=1000;PRAGMA journal_size_limit=4194304";

std::string KeyOf(char kind, std::string_view rest) { return std::string(1, kind).append(rest); }

std::string KeyOf(const UserEvent& value) {
  return KeyOf(value.is_large() ? kLargeValue : kRetained, SubjectOf(value));
}

// An older version has left the large values as they were. Drops those that it has replaced. If it
// may have seen a removal and forgotten it, drops all of them: other members have the valid ones.
void DropOutdated(bool may_be_removed, std::vector<UserEventRef>* values,
                  std::vector<std::string>* forgotten) {
  std::map<std::string, UserEventRef> newest;
  for (UserEventRef& value : *values) {
    if (!may_be_removed || !value->is_large()) {
      UserEventRef& kept = newest[SubjectOf(*value)];
      if (kept == nullptr || kept->rank() < value->rank()) kept.swap(value);
    }
    if (value != nullptr) forgotten->push_back(KeyOf(*value));
  }
  values->clear();
  for (auto& [subject, value] : newest) values->push_back(std::move(value));
}

// Of the removals from before `oldest`, keeps those with the highest ranks.
void LimitOldRemovals(TimePoint oldest, std::vector<UserEventRef>* values,
                      std::vector<std::string>* forgotten) {
  const auto old = std::stable_partition(values->begin(), values->end(), [&](const auto& value) {
    return !value->is_removal() || value->sent_at >= oldest;
  });
  constexpr auto kKept = static_cast<ptrdiff_t>(UserEvent::kRemovalsMax);
  if (values->end() - old <= kKept) return;
  std::nth_element(old, old + kKept, values->end(),
                   [](const auto& a, const auto& b) { return a->rank() > b->rank(); });
  for (auto it = old + kKept; it != values->end(); ++it) forgotten->push_back(KeyOf(**it));
  values->erase(old + kKept, values->end());
}

}  // namespace

uint64_t Journal::NextStamp(uint64_t previous, const JournalTime& now) {
  const uint64_t time = HashCombine(static_cast<uint64_t>(now.wall_us),
                                    static_cast<uint64_t>(now.monotonic.micros()));
  return HashCombine(previous, time) | 1;
}

absl::Status Journal::Use(SqliteConnection opened) {
  Close();
  connection_.emplace(std::move(opened));
  tables_.emplace(&*connection_, &clock_);
  return connection_->Execute(kSettings);
}

void Journal::Close() {
  if (can_write_) sync_error_.Update(connection_->SyncLog());
  trimmer_.reset();
  tables_.reset();
  connection_.reset();
  can_write_ = false;
}

// ---- The start ----

absl::StatusOr<Journal::Contents> Journal::Load(const JournalTime& now) {
  Contents contents;
  struct stat info {};
  if (stat(path_.c_str(), &info) != 0) {
    const int error = errno;
    clock_.Begin(now);
    unusable_ = error == ENOENT ? absl::OkStatus() : FileError("read", path_, error);
  } else {
    unusable_ = Open(now, &contents);
    if (!unusable_.ok()) unusable_ = LoadWithoutRoom(unusable_, now, &contents);
  }
  if (unusable_.ok()) unusable_ = RecoverPending(now, &contents);
  if (!unusable_.ok()) {
    Close();
    needs_restart_ = Error::Of(unusable_).Is(errors::kUnknownFormat);
    const Error cause = Error::Of(unusable_).OrTry("fix the cause");
    unusable_ = cause.WithRemedy(cause.remedy + "; then run `muster restart`");
    return unusable_;
  }
  // The last run may have ended between a write and its sync.
  if (can_write_) sync_error_.Update(connection_->SyncLog());
  pending_.Remove();
  Rest();
  return contents;
}

absl::Status Journal::RecoverPending(const JournalTime& now, Contents* contents) {
  const Label last = contents->label;
  MUSTER_ASSIGN_OR_RETURN(const JournalBatch batch,
                          pending_.Read(last.stamp, contents->newest, now));
  if (batch.entries.empty()) return absl::OkStatus();
  Duration away = contents->away;
  if (away == Duration::Max()) {
    // The last run crashed while it created the journal.
    away = Duration::Micros(std::max<int64_t>(now.wall_us - batch.entries.back().time_us, 0));
  }
  MUSTER_RETURN_IF_ERROR(Write(batch, now, {NextStamp(last.stamp, now), last.keeps_removals}));
  MUSTER_RETURN_IF_ERROR(ReadAll(now, contents));
  contents->away = away;
  return absl::OkStatus();
}

absl::Status Journal::LoadWithoutRoom(const absl::Status& failure, const JournalTime& now,
                                      Contents* contents) {
  struct stat info {};
  const bool exists = stat(path_.c_str(), &info) == 0;
  // If it has no content, or was damaged and renamed, the first Write() begins a new file.
  if (exists ? S_ISREG(info.st_mode) && info.st_size == 0 : errno == ENOENT) {
    if (exists) notices_.push_back(path_ + " was empty; its previous contents are lost");
    Close();
    *contents = {};
    clock_.Begin(now);
    return absl::OkStatus();
  }
  return OpenToRead().ok() && ReadAll(now, contents).ok() ? absl::OkStatus() : failure;
}

absl::StatusOr<Journal::Contents> Journal::LoadLate(const JournalTime& now, const Sequence& start) {
  if (needs_restart_) return unusable_;
  Error cause = Error::Of(unusable_);
  MUSTER_ASSIGN_OR_RETURN(Contents contents, Load(now));
  if (contents.newest <= start) return contents;
  Close();
  needs_restart_ = true;
  cause.fact = path_ + " could not be read when the agent started";
  unusable_ = cause.WithRemedy("run `muster restart` to read it");
  return unusable_;
}

absl::Status Journal::Open(const JournalTime& now, Contents* contents) {
  for (bool is_second = false;; is_second = true) {
    MUSTER_ASSIGN_OR_RETURN(SqliteDatabase database,
                            OpenOrReplaceSqliteDatabase(path_, JournalTables::Schema(), &notices_));
    MUSTER_RETURN_IF_ERROR(Use(std::move(database.connection)));
    const absl::Status read = ReadAll(now, contents);
    can_write_ = read.ok();
    if (!absl::IsDataLoss(read) || is_second) return read;
    // Rename the file before closing it: then SQLite does not touch its logs.
    MUSTER_RETURN_IF_ERROR(SetAsideSqliteFile(path_, read, &notices_));
    Close();
  }
}

absl::Status Journal::OpenToRead() {
  MUSTER_ASSIGN_OR_RETURN(SqliteConnection opened, SqliteConnection::OpenToRead(path_));
  MUSTER_RETURN_IF_ERROR(opened.Configure());
  MUSTER_RETURN_IF_ERROR(CheckSqliteVersion(&opened));
  return Use(std::move(opened));
}

absl::Status Journal::ReadAll(const JournalTime& now, Contents* contents) {
  *contents = {};
  clock_.Begin(now);
  std::string life_sign;
  // The clock comes first, because the other rows need it.
  MUSTER_RETURN_IF_ERROR(tables_->VisitState([&](std::string_view key, std::string_view record) {
    if (key == kLifeSign) life_sign = record;
    if (key == kLastBatch) contents->label.stamp = DecodeStamp(record);
  }));
  if (!life_sign.empty()) contents->away = clock_.Continue(now, life_sign);
  contents->label.keeps_removals = KeepsRemovals(life_sign);
  std::vector<std::string> forgotten;
  MUSTER_RETURN_IF_ERROR(ReadState(now, &contents->state, &forgotten));
  if (!NotesReaders(life_sign)) {
    for (JournalCursor& cursor : contents->state.cursors) cursor.read_at.reset();
  }
  MUSTER_RETURN_IF_ERROR(CountRows(&contents->state.entries));
  if (!contents->state.entries.empty()) contents->newest = contents->state.entries.back().place;
  for (const JournalCursor& cursor : contents->state.cursors) {
    contents->newest = std::max(contents->newest, cursor.after);
  }
  if (contents->label.stamp == 0 && !life_sign.empty()) {
    // The file of an older version must differ from a new file, and from its own earlier copies.
    Digest digest;
    digest.Add(life_sign + contents->newest.ToString());
    contents->label.stamp = digest.value() | 1;
  }
  return absl::OkStatus();
}

absl::Status Journal::ReadState(const JournalTime& now, JournalBatch* state,
                                std::vector<std::string>* forgotten) {
  const TimePoint oldest = now.monotonic - kMemory;
  std::string life_sign, own_life_sign;
  const absl::Status status =
      tables_->VisitState([&](std::string_view key, std::string_view record) {
        // A later version may have other keys.
        if (key == kLifeSign) {
          life_sign = record;
        } else if (key == kOwnLifeSign) {
          own_life_sign = record;
        } else if (key.starts_with(kCursor)) {
          state->cursors.push_back(DecodeCursor(key.substr(1), record, clock_));
        } else if (key.starts_with(kSender)) {
          const JournalSender sender = DecodeSender(record, clock_);
          if (sender.sent_at < oldest) {
            forgotten->emplace_back(key);
          } else {
            state->senders.push_back(sender);
          }
        } else if (key.starts_with(kRetained) || key.starts_with(kLargeValue)) {
          state->retained.push_back(DecodeEvent(record, clock_));
        }
      });
  // A removal is erased only together with a life sign, so the downtime since then does not count.
  const bool may_be_removed =
      TimeOf(own_life_sign, clock_) < TimeOf(life_sign, clock_) - UserEvent::kRemovalKeptFor;
  DropOutdated(may_be_removed, &state->retained, forgotten);
  LimitOldRemovals(oldest, &state->retained, forgotten);
  return status;
}

// ---- Writing ----

absl::Status Journal::Write(const JournalBatch& batch, const JournalTime& now, const Label& label) {
  MUSTER_RETURN_IF_ERROR(unusable_);
  MUSTER_RETURN_IF_ERROR(Judge(absl::OkStatus()));
  MUSTER_RETURN_IF_ERROR(Judge(OpenToWrite()));
  const bool sweeps = !life_sign_ || now.monotonic - swept_at_ >= kEraseForgottenEvery;
  const bool with_life_sign = !life_sign_ || now.monotonic - *life_sign_ >= kLifeSignEvery ||
                              label.keeps_removals != keeps_removals_;
  const absl::Status status = connection_->InTransaction([&]() -> absl::Status {
    // First, because it erases outdated values, and the batch may have them anew.
    if (sweeps) MUSTER_RETURN_IF_ERROR(EraseForgotten(now));
    if (with_life_sign) {
      const std::string life_sign = clock_.LifeSign(now, label.keeps_removals);
      MUSTER_RETURN_IF_ERROR(tables_->Put(kOwnLifeSign, life_sign));
      MUSTER_RETURN_IF_ERROR(tables_->Put(kLifeSign, life_sign));
    }
    MUSTER_RETURN_IF_ERROR(tables_->Put(kLastBatch, EncodeStamp(label.stamp)));
    return WriteAll(batch);
  });
  if (!status.ok()) {
    trimmer_.reset();
    return Judge(status);
  }
  if (with_life_sign) life_sign_ = now.monotonic;
  if (sweeps) swept_at_ = now.monotonic;
  keeps_removals_ = label.keeps_removals;
  if (batch.entries.empty()) Rest();
  return absl::OkStatus();
}

absl::Status Journal::Sync() {
  absl::Status status = can_write_ ? connection_->SyncLog() : absl::OkStatus();
  // The kernel does not write these pages of the log again. The checkpoint copies them to the file.
  if (!status.ok()) Close();
  status.Update(std::exchange(sync_error_, absl::OkStatus()));
  return status;
}

absl::Status Journal::OpenToWrite() {
  if (can_write_) return absl::OkStatus();
  Close();  // closing a second connection would drop the locks of the first one
  MUSTER_RETURN_IF_ERROR(CreateSqliteFile(path_));
  MUSTER_ASSIGN_OR_RETURN(SqliteDatabase database,
                          OpenSqliteDatabase(path_, JournalTables::Schema()));
  MUSTER_RETURN_IF_ERROR(Use(std::move(database.connection)));
  can_write_ = true;
  return absl::OkStatus();
}

absl::Status Journal::CountRows(std::vector<JournalEntry>* entries) {
  trimmer_.emplace(limits_);
  return tables_->Visit(JournalTables::kAll, {}, [&](JournalEntry entry) {
    trimmer_->Count(entry);
    if (entries != nullptr) entries->push_back(std::move(entry));
    return true;
  });
}

absl::Status Journal::WriteAll(const JournalBatch& batch) {
  if (!trimmer_) MUSTER_RETURN_IF_ERROR(CountRows(nullptr));
  for (const JournalEntry& entry : batch.entries) {
    // No reader gets it, and no member needs it: its key has a newer value.
    if (entry.event && entry.event->is_large() && !entry.is_shown) continue;
    MUSTER_RETURN_IF_ERROR(tables_->AddEntry(entry));
    trimmer_->Count(entry);
  }
  for (const JournalSender& sender : batch.senders) {
    MUSTER_RETURN_IF_ERROR(
        tables_->Put(KeyOf(kSender, sender.sender.ToHex()), Encode(sender, clock_)));
  }
  for (const UserEventRef& event : batch.retained) {
    MUSTER_RETURN_IF_ERROR(
        tables_->Erase(KeyOf(event->is_large() ? kRetained : kLargeValue, SubjectOf(*event))));
    MUSTER_RETURN_IF_ERROR(tables_->Put(KeyOf(*event), Encode(*event, clock_)));
  }
  for (const std::string& name : batch.ended_cursors) {
    MUSTER_RETURN_IF_ERROR(tables_->Erase(KeyOf(kCursor, name)));
  }
  for (const JournalCursor& cursor : batch.cursors) {
    MUSTER_RETURN_IF_ERROR(tables_->Put(KeyOf(kCursor, cursor.name), Encode(cursor, clock_)));
  }
  return trimmer_->Trim(&*tables_);
}

absl::Status Journal::EraseForgotten(const JournalTime& now) {
  JournalBatch ignored;
  std::vector<std::string> forgotten;
  MUSTER_RETURN_IF_ERROR(ReadState(now, &ignored, &forgotten));
  for (const std::string& key : forgotten) MUSTER_RETURN_IF_ERROR(tables_->Erase(key));
  return absl::OkStatus();
}

// If the file is damaged or gone, this run does not use it any more: a new one would lack most of
// the state.
absl::Status Journal::Judge(absl::Status status) {
  if (connection_ && connection_->HasMoved()) {
    status = Error(errors::kFileMoved, path_ + " was moved or deleted");
  }
  if (!absl::IsDataLoss(status)) return status;
  Close();
  unusable_ = Error::Of(status).WithRemedy("run `muster restart` to create a new file");
  return unusable_;
}

// Frees memory when there is nothing to do. In a cluster without events, the file is closed. Under
// load, the page cache stays: it halves the cost of a small batch.
absl::Status Journal::BeginAnew(const std::function<absl::Status()>& move_away,
                                const JournalTime& now) {
  Close();
  life_sign_.reset();
  const Error error = Error::Of(move_away());
  if (error.ok()) return Load(now).status();
  needs_restart_ = true;
  return unusable_ =
             error.WithRemedy(error.OrTry("fix the cause").remedy + "; then run `muster restart`");
}

void Journal::Rest() {
  if (trimmer_ && trimmer_->is_empty()) {
    Close();
  } else if (connection_) {
    connection_->ReleaseMemory();
  }
}

// ---- Reading ----

absl::StatusOr<std::vector<JournalEntry>> Journal::Read(const Sequence& after, size_t max) {
  MUSTER_RETURN_IF_ERROR(unusable_);
  std::vector<JournalEntry> entries;
  struct stat info {};
  if (!connection_) {
    if (stat(path_.c_str(), &info) != 0 && errno == ENOENT) return entries;
    MUSTER_RETURN_IF_ERROR(OpenToRead());
  }
  LostEvents lost;  // since the last event
  const auto add_gaps = [&] {
    std::vector<JournalEntry> gaps = lost.Take();
    std::move(gaps.begin(), gaps.end(), std::back_inserter(entries));
  };
  const auto take = [&](JournalEntry entry) {
    if (!entry.is_shown) return true;
    const bool has_gap = !entry.event && lost.Has(entry.sender);
    if (!has_gap && entries.size() + lost.size() >= max) return false;
    if (entry.event) {
      add_gaps();
      entries.push_back(std::move(entry));
    } else {
      lost.Add(entry);
    }
    return true;
  };
  const absl::Status status = tables_->Visit(JournalTables::kLatestAfter, PackPlace(after), take);
  if (!status.ok()) return Judge(status);
  add_gaps();
  return entries;
}

}  // namespace muster::store
