#include "src/store/journal/journal.h"

#include <sys/stat.h>

#include <cerrno>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/store/disk/durable_file.h"
#include "src/store/disk/sqlite_connection.h"
#include "src/store/disk/sqlite_files.h"
#include "src/store/disk/sqlite_schema.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/journal/journal_record.h"
#include "src/store/journal/journal_tables.h"
#include "src/store/journal/journal_trimmer.h"

namespace muster::store {
namespace {

// The first character of a key in the table `state`.
constexpr char kSender = 's';
constexpr char kRetained = 'r';
constexpr char kCursor = 'c';
constexpr std::string_view kLifeSign = "t";

// A checkpoint syncs the file, so it is the only slow part of a batch. This makes it rare: the log
// grows to 4 MiB.
constexpr char kSettings[] = "PRAGMA wal_autocheckpoint=1000;PRAGMA journal_size_limit=4194304";

std::string KeyOf(char kind, std::string_view rest) { return std::string(1, kind).append(rest); }

}  // namespace

struct Journal::Impl {
  absl::Status Use(SqliteConnection opened);
  void Close();
  absl::Status Open(const JournalTime& now, Contents* contents);
  absl::Status OpenToRead();
  absl::Status ReadAll(const JournalTime& now, Contents* contents);
  // Leaves out what the core has forgotten, and returns its keys.
  absl::Status ReadState(const JournalTime& now, JournalBatch* state,
                         std::vector<std::string>* forgotten);
  absl::Status OpenToWrite();
  absl::Status CountRows();
  absl::Status WriteAll(const JournalBatch& batch, const JournalTime& now, bool with_life_sign);
  absl::Status NoteLife(const JournalTime& now);
  absl::Status Judge(absl::Status status);
  void Rest();

  std::string path;
  JournalLimits limits;
  absl::Status unusable = absl::FailedPreconditionError("events.db was not loaded");
  std::vector<std::string> notices;
  JournalClock clock;
  std::optional<TimePoint> life_sign;  // the last one of this run
  bool can_write = false;
  std::optional<SqliteConnection> connection;
  std::optional<JournalTables> tables;
  std::optional<JournalTrimmer> trimmer;  // unset: the rows must be counted first
};

absl::Status Journal::Impl::Use(SqliteConnection opened) {
  Close();
  connection.emplace(std::move(opened));
  tables.emplace(&*connection, &clock);
  return connection->Execute(kSettings);
}

void Journal::Impl::Close() {
  trimmer.reset();
  tables.reset();
  connection.reset();
  can_write = false;
}

// ---- The start ----

absl::Status Journal::Impl::Open(const JournalTime& now, Contents* contents) {
  for (bool is_second = false;; is_second = true) {
    absl::StatusOr<SqliteDatabase> database =
        OpenOrReplaceSqliteDatabase(path, JournalTables::Schema(), &notices);
    if (!database.ok()) return database.status();
    MUSTER_RETURN_IF_ERROR(Use(std::move(database->connection)));
    const absl::Status read = ReadAll(now, contents);
    can_write = read.ok();
    if (!absl::IsDataLoss(read) || is_second) return read;
    // Rename the file before closing it: then SQLite does not touch its logs.
    MUSTER_RETURN_IF_ERROR(SetAsideSqliteFile(path, read, &notices));
    Close();
  }
}

absl::Status Journal::Impl::OpenToRead() {
  absl::StatusOr<SqliteConnection> opened = SqliteConnection::OpenToRead(path);
  if (!opened.ok()) return opened.status();
  MUSTER_RETURN_IF_ERROR(opened->Configure());
  MUSTER_RETURN_IF_ERROR(CheckSqliteVersion(&*opened));
  return Use(*std::move(opened));
}

absl::Status Journal::Impl::ReadAll(const JournalTime& now, Contents* contents) {
  *contents = {};
  const absl::StatusOr<std::string> last = tables->Get(kLifeSign);
  if (last.ok()) {
    contents->away = clock.Continue(now, *last);
  } else if (absl::IsNotFound(last.status())) {
    clock.Begin(now);
  } else {
    return last.status();
  }
  std::vector<std::string> forgotten;
  MUSTER_RETURN_IF_ERROR(ReadState(now, &contents->state, &forgotten));
  trimmer.emplace(limits);
  return tables->VisitAll([&](JournalEntry entry) {
    trimmer->Count(entry);
    contents->state.entries.push_back(std::move(entry));
    return true;
  });
}

absl::Status Journal::Impl::ReadState(const JournalTime& now, JournalBatch* state,
                                      std::vector<std::string>* forgotten) {
  const TimePoint oldest = now.monotonic - kMemory;
  return tables->VisitState([&](std::string_view key, std::string_view record) {
    // A later version may have other keys.
    if (key.starts_with(kCursor)) {
      state->cursors.push_back(DecodeCursor(key.substr(1), record));
    } else if (key.starts_with(kSender)) {
      const JournalSender sender = DecodeSender(record, clock);
      if (sender.sent_at < oldest) {
        forgotten->emplace_back(key);
      } else {
        state->senders.push_back(sender);
      }
    } else if (key.starts_with(kRetained)) {
      UserEventRef event = DecodeEvent(record, clock);
      if (event->payload.empty() && event->sent_at < oldest) {
        forgotten->emplace_back(key);
      } else {
        state->retained.push_back(std::move(event));
      }
    }
  });
}

// ---- Writing ----

absl::Status Journal::Impl::OpenToWrite() {
  if (can_write) return absl::OkStatus();
  Close();  // closing a second connection would drop the locks of the first one
  MUSTER_RETURN_IF_ERROR(CreateSqliteFile(path));
  absl::StatusOr<SqliteDatabase> database = OpenSqliteDatabase(path, JournalTables::Schema());
  if (!database.ok()) return database.status();
  MUSTER_RETURN_IF_ERROR(Use(std::move(database->connection)));
  can_write = true;
  return absl::OkStatus();
}

absl::Status Journal::Impl::CountRows() {
  if (trimmer) return absl::OkStatus();
  trimmer.emplace(limits);
  return tables->VisitAll([this](const JournalEntry& entry) {
    trimmer->Count(entry);
    return true;
  });
}

absl::Status Journal::Impl::WriteAll(const JournalBatch& batch, const JournalTime& now,
                                     bool with_life_sign) {
  MUSTER_RETURN_IF_ERROR(CountRows());
  for (const JournalEntry& entry : batch.entries) {
    MUSTER_RETURN_IF_ERROR(tables->AddEntry(entry));
    trimmer->Count(entry);
  }
  for (const JournalSender& sender : batch.senders) {
    MUSTER_RETURN_IF_ERROR(
        tables->Put(KeyOf(kSender, sender.sender.ToHex()), Encode(sender, clock)));
  }
  for (const UserEventRef& event : batch.retained) {
    MUSTER_RETURN_IF_ERROR(tables->Put(KeyOf(kRetained, SubjectOf(*event)), Encode(*event, clock)));
  }
  for (const std::string& name : batch.ended_cursors) {
    MUSTER_RETURN_IF_ERROR(tables->Erase(KeyOf(kCursor, name)));
  }
  for (const JournalCursor& cursor : batch.cursors) {
    MUSTER_RETURN_IF_ERROR(tables->Put(KeyOf(kCursor, cursor.name), Encode(cursor)));
  }
  MUSTER_RETURN_IF_ERROR(trimmer->Trim(&*tables));
  return with_life_sign ? NoteLife(now) : absl::OkStatus();
}

absl::Status Journal::Impl::NoteLife(const JournalTime& now) {
  JournalBatch ignored;
  std::vector<std::string> forgotten;
  MUSTER_RETURN_IF_ERROR(ReadState(now, &ignored, &forgotten));
  for (const std::string& key : forgotten) MUSTER_RETURN_IF_ERROR(tables->Erase(key));
  return tables->Put(kLifeSign, clock.LifeSign(now));
}

// If the file is damaged or gone, this run does not use it any more: a new one would lack most of
// the state.
absl::Status Journal::Impl::Judge(absl::Status status) {
  if (connection && connection->HasMoved()) {
    status = absl::DataLossError(absl::StrCat(path, " was moved or deleted"));
  }
  if (!absl::IsDataLoss(status)) return status;
  Close();
  unusable =
      absl::DataLossError(absl::StrCat(status.message(), "; `muster restart` begins a new file"));
  return unusable;
}

// Frees memory when there is nothing to do. In a cluster without events, the file is closed. Under
// load, the page cache stays: it halves the cost of a small batch.
void Journal::Impl::Rest() {
  if (trimmer && trimmer->is_empty()) {
    Close();
  } else if (connection) {
    connection->ReleaseMemory();
  }
}

// ---- The class ----

Journal::Journal(const std::string& folder, const JournalLimits& limits)
    : impl_(std::make_unique<Impl>()) {
  impl_->path = folder + "/events.db";
  impl_->limits = limits;
}

Journal::~Journal() = default;

absl::StatusOr<Journal::Contents> Journal::Load(const JournalTime& now) {
  Contents contents;
  struct stat info {};
  if (stat(impl_->path.c_str(), &info) != 0) {
    const int error = errno;
    impl_->clock.Begin(now);
    impl_->unusable = error == ENOENT ? absl::OkStatus() : FileError("read", impl_->path, error);
  } else {
    impl_->unusable = impl_->Open(now, &contents);
    if (!impl_->unusable.ok() && impl_->OpenToRead().ok() && impl_->ReadAll(now, &contents).ok()) {
      impl_->unusable = absl::OkStatus();
    }
  }
  if (!impl_->unusable.ok()) {
    impl_->unusable = absl::Status(
        impl_->unusable.code(), absl::StrCat(impl_->unusable.message(), "; then `muster restart`"));
    return impl_->unusable;
  }
  impl_->Rest();
  return contents;
}

absl::Status Journal::Write(const JournalBatch& batch, const JournalTime& now) {
  MUSTER_RETURN_IF_ERROR(impl_->unusable);
  MUSTER_RETURN_IF_ERROR(impl_->Judge(absl::OkStatus()));
  MUSTER_RETURN_IF_ERROR(impl_->Judge(impl_->OpenToWrite()));
  const bool with_life_sign =
      !impl_->life_sign || now.monotonic - *impl_->life_sign >= kLifeSignEvery;
  const absl::Status status =
      impl_->connection->InTransaction([&] { return impl_->WriteAll(batch, now, with_life_sign); });
  if (!status.ok()) {
    impl_->trimmer.reset();
    return impl_->Judge(status);
  }
  if (with_life_sign) impl_->life_sign = now.monotonic;
  if (batch.entries.empty()) impl_->Rest();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<JournalEntry>> Journal::Read(const Sequence& after, size_t max) {
  MUSTER_RETURN_IF_ERROR(impl_->unusable);
  std::vector<JournalEntry> entries;
  struct stat info {};
  if (!impl_->connection) {
    if (stat(impl_->path.c_str(), &info) != 0 && errno == ENOENT) return entries;
    MUSTER_RETURN_IF_ERROR(impl_->OpenToRead());
  }
  LostEvents lost;  // since the last event
  const auto add_gaps = [&] {
    std::vector<JournalEntry> gaps = lost.Take();
    std::move(gaps.begin(), gaps.end(), std::back_inserter(entries));
  };
  const absl::Status status = impl_->tables->VisitAfter(after, [&](JournalEntry entry) {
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
  });
  if (!status.ok()) return impl_->Judge(status);
  add_gaps();
  return entries;
}

void Journal::Close() { impl_->Close(); }

std::vector<std::string> Journal::TakeNotices() { return std::exchange(impl_->notices, {}); }

}  // namespace muster::store
