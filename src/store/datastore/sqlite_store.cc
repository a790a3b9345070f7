#include "src/store/datastore/sqlite_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/store/datastore/sqlite_rows.h"
#include "src/store/datastore/url_text.h"
#include "src/store/disk/error_codes.h"
#include "src/store/sqlite/sqlite_files.h"

namespace muster::store {
namespace {

constexpr std::string_view kSqliteScheme = "sqlite:";

absl::StatusOr<DatastoreUrl> ParseSqlite(std::string_view text, const PathResolver& resolve) {
  std::string_view path = text.substr(kSqliteScheme.size());
  // Other programs write "sqlite:///var/...", with an empty host before the path.
  if (path.starts_with("///")) path.remove_prefix(2);
  if (path.starts_with("//")) {
    return InvalidUrl("the datastore URL names a host, but a SQLite file is always on this host",
                      "write sqlite:/PATH");
  }
  if (path.empty()) return InvalidUrl("the datastore URL names no file", "write sqlite:PATH");
  if (path.back() == '/') {
    return InvalidUrl("the datastore URL names a directory",
                      "specify a file in it, such as sqlite:/var/lib/muster/presence.db");
  }
  if (path.front() == ':') {
    return InvalidUrl(
        "the datastore URL names an in-memory database, which is lost when the agent stops",
        "specify a file, or use the datastore 'none'");
  }
  const std::string resolved = resolve ? resolve(std::string(path)) : std::string(path);
  const std::string url = absl::StrCat(ToAbsl(kSqliteScheme), resolved);
  return DatastoreUrl{.kind = "sqlite", .text = url, .shown = url};
}

// The file can be damaged at the first try, replaced by another process at the second, and sound at
// the third.
constexpr int kTries = 3;

uint64_t InodeOf(const std::string& path) {
  struct stat info {};
  return stat(path.c_str(), &info) == 0 ? info.st_ino : 0;
}

// Decodes the record of a row, and checks that it belongs to this row.
absl::StatusOr<PresenceRecord> RecordOf(const SqliteRow& row) {
  absl::StatusOr<PresenceRecord> record = DecodePresence(row.record);
  if (record.ok() && (record->cluster != row.cluster || record->id != row.id ||
                      record->incarnation != row.incarnation)) {
    return absl::DataLossError("the record does not match its table row");
  }
  return record;
}

// Sorts the rows, and keeps one for each host. Returns true if there are more than kRowsMax; the
// rest is dropped.
bool SortAndUnite(std::vector<PresenceRow>* rows) {
  std::sort(rows->begin(), rows->end(), [](const PresenceRow& a, const PresenceRow& b) {
    return std::make_pair(a.age, a.record.id) < std::make_pair(b.age, b.record.id);
  });
  std::set<HostId> hosts;
  std::erase_if(*rows, [&](const PresenceRow& row) { return !hosts.insert(row.record.id).second; });
  if (rows->size() <= SqliteFile::kRowsMax) return false;
  rows->erase(rows->begin() + SqliteFile::kRowsMax, rows->end());
  return true;
}

}  // namespace

constinit const BackEnd kSqliteBackEnd = {
    .kind = "sqlite",
    .form = "sqlite:PATH",
    .may_hold_blanks = true,  // file names may contain them
    .claims = [](std::string_view text) { return text.starts_with(kSqliteScheme); },
    .parse = ParseSqlite,
    .make_client = [](const ClientParts& parts) -> std::unique_ptr<StoreClient> {
      return std::make_unique<SqliteFile>(parts.url.text.substr(kSqliteScheme.size()),
                                          parts.options);
    },
};

SqliteFile::SqliteFile(std::string path, const PresenceOptions& options)
    : path_(std::move(path)),
      cluster_(options.cluster),
      wall_us_(options.wall_us),
      monotonic_(options.monotonic) {}

absl::Status SqliteFile::Reach() {
  if (connection_ && !connection_->HasMoved()) return absl::OkStatus();
  MUSTER_RETURN_IF_ERROR(CheckSqlitePath(path_));
  MUSTER_ASSIGN_OR_RETURN(const SqliteFileLock lock, SqliteFileLock::Take(path_));
  RemoveStaleLog();
  connection_.reset();
  return OpenLocked();
}

// If another program has replaced the file but not its log, SQLite would apply the old log to the
// new file. We still have the old log open, so no new file can have its inode.
void SqliteFile::RemoveStaleLog() {
  if (!connection_ || log_inode_ == 0 || InodeOf(path_ + "-wal") != log_inode_) return;
  unlink((path_ + "-wal").c_str());
  unlink((path_ + "-shm").c_str());
}

// The caller holds the file lock. No connection is open.
absl::Status SqliteFile::OpenLocked() {
  MUSTER_ASSIGN_OR_RETURN(SqliteDatabase database,
                          OpenOrReplaceSqliteDatabase(path_, PresenceSchema(), &notices_));
  connection_ = std::move(database.connection);
  is_foreign_ = database.is_foreign;
  NoteFile();
  return absl::OkStatus();
}

void SqliteFile::NoteFile() {
  struct stat info {};
  if (stat(path_.c_str(), &info) != 0) return;
  if (info.st_dev != device_ || info.st_ino != inode_) watch_.ForgetLook();
  device_ = info.st_dev;
  inode_ = info.st_ino;
  log_inode_ = 0;
}

// Replaces the open file after an operation found damage. Another process may have done it already.
absl::Status SqliteFile::SetAside(const absl::Status& damage) {
  if (is_foreign_) return ForeignDamageError(damage, PresenceSchema());
  MUSTER_ASSIGN_OR_RETURN(const SqliteFileLock lock, SqliteFileLock::Take(path_));
  if (!connection_->HasMoved()) {
    // Rename the file before closing it: then SQLite does not touch its logs.
    MUSTER_RETURN_IF_ERROR(SetAsideSqliteFile(path_, damage, &notices_));
  }
  connection_.reset();
  return OpenLocked();
}

template <typename Result>
absl::StatusOr<Result> SqliteFile::Perform(const std::function<absl::StatusOr<Result>()>& work) {
  absl::StatusOr<Result> result = absl::UnknownError("");
  for (int tries = 0; tries < kTries; ++tries) {
    MUSTER_RETURN_IF_ERROR(Reach());
    result = work();
    if (absl::IsDataLoss(result.status())) {
      MUSTER_RETURN_IF_ERROR(SetAside(result.status()));
    } else if (absl::IsAborted(result.status())) {
      connection_.reset();  // the next try creates a missing table
    } else if (!result.ok()) {
      // A full disk is temporary. The open connection can still read until then.
      if (!absl::IsResourceExhausted(result.status())) connection_.reset();
      return result;
    } else if (!connection_->HasMoved()) {
      if (log_inode_ == 0) log_inode_ = InodeOf(path_ + "-wal");
      connection_->ReleaseMemory();
      return result;
    }
  }
  if (result.ok()) {
    return Error(errors::kFileMoved,
                 absl::StrCat("cannot use ", path_, ": another process keeps replacing it"),
                 "stop that process, or choose another file")
        .WithKind(absl::StatusCode::kUnavailable);
  }
  if (absl::IsAborted(result.status())) {
    return Error::Of(result.status()).WithKind(absl::StatusCode::kUnavailable);
  }
  return result;
}

absl::StatusOr<size_t> SqliteFile::Upsert(const PresenceRecord& record, Duration ttl) {
  return Perform<size_t>([&]() -> absl::StatusOr<size_t> {
    // Counts in the same transaction, so no other process can erase the new row before.
    size_t live = 0;
    const auto count = [&]() -> absl::Status {
      MUSTER_ASSIGN_OR_RETURN(live, CountLive());
      return absl::OkStatus();
    };
    MUSTER_RETURN_IF_ERROR(WriteSqliteRow(&*connection_, record, wall_us_(), ttl, count));
    return live;
  });
}

absl::StatusOr<size_t> SqliteFile::CountLive() {
  size_t live = 0;
  const TimePoint now = monotonic_();
  watch_.BeginLook(wall_us_(), now);
  MUSTER_RETURN_IF_ERROR(VisitSqliteRows(&*connection_, false, [&](const SqliteRow& row) {
    if (!row.is_sealed) return;
    const bool is_live = watch_.See(row.WatchKey(), row.stamp_us, row.ttl).live;
    if (is_live && row.cluster == cluster_) ++live;
  }));
  watch_.EndLook();
  return live;
}

absl::StatusOr<PresenceScan> SqliteFile::Scan() {
  return Perform<PresenceScan>([&] { return ReadRows(); });
}

// Also removes expired rows of other clusters, because their agents may be gone.
absl::StatusOr<PresenceScan> SqliteFile::ReadRows() {
  PresenceScan scan;
  std::vector<SqliteRowKey> sweep;
  const TimePoint now = monotonic_();
  watch_.BeginLook(wall_us_(), now);
  MUSTER_RETURN_IF_ERROR(VisitSqliteRows(&*connection_, true, [&](const SqliteRow& row) {
    const bool is_ours = row.cluster == cluster_;
    if (!row.is_sealed) {
      scan.damaged += is_ours;
      sweep.emplace_back(*row.columns);
      return;
    }
    const RowWatch::Verdict verdict = watch_.See(row.WatchKey(), row.stamp_us, row.ttl);
    if (verdict.sweep) sweep.emplace_back(*row.columns);
    if (!verdict.live || !is_ours) return;
    absl::StatusOr<PresenceRecord> record = RecordOf(row);
    if (record.ok()) {
      scan.rows.push_back({*std::move(record), verdict.age, row.ttl - verdict.age});
    } else {
      ++scan.damaged;
    }
  }));
  watch_.EndLook();
  scan.is_cut = SortAndUnite(&scan.rows);
  // If rows cannot be removed now, the next scan removes them. So only damage is an error.
  const absl::Status swept = SweepSqliteRows(&*connection_, sweep);
  if (absl::IsDataLoss(swept)) return swept;
  return scan;
}

absl::StatusOr<bool> SqliteFile::Erase(const HostId& id, Incarnation upto) {
  return Perform<bool>([&]() -> absl::StatusOr<bool> {
    MUSTER_ASSIGN_OR_RETURN(const ErasedSqliteRow row,
                            EraseSqliteRow(&*connection_, cluster_, id, upto));
    const std::string key = SqliteWatchKey(cluster_, id);
    return row.erased && watch_.Judge(key, row.stamp_us, row.ttl, wall_us_(), monotonic_()).live;
  });
}

}  // namespace muster::store
