#include "src/store/sqlite/sqlite_files.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bit>
#include <cerrno>
#include <cstdio>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "src/base/status_macros.h"
#include "src/store/disk/durable_file.h"
#include "src/store/disk/error_codes.h"

namespace muster::store {
namespace {

constexpr mode_t kMode = 0600;
constexpr int kRetryMillis = 20;
constexpr std::string_view kFileMagic = "SQLite";  // the start of the 16 magic bytes
constexpr const char* kLogs[] = {"-wal", "-shm", "-journal"};

std::string DamagedName(const std::string& path, int number) {
  return absl::StrCat(path, ".damaged-", number);
}

// A missing file is not an error.
absl::Status Rename(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) == 0 || errno == ENOENT) return absl::OkStatus();
  return FileError("rename", from, errno);
}

// Renames the logs first. If this stops halfway, the file is still known to be damaged. Logs
// without their file would be applied to the next file.
absl::Status RenameAll(const std::string& from, const std::string& to) {
  for (const char* log : kLogs) MUSTER_RETURN_IF_ERROR(Rename(from + log, to + log));
  return Rename(from, to);
}

void RemoveLogs(const std::string& path) {
  for (const char* log : kLogs) unlink((path + log).c_str());
}

// The application_id of our files: "Mstr". A file with another id, or with tables but no id,
// belongs to another program. An id with a few flipped bits still counts as ours. Otherwise a file
// that is damaged there would be neither used nor replaced. A random id is that close to ours once
// in 100,000 times.
constexpr uint32_t kApplicationId = 0x4d737472;
constexpr int kFlippedBitsMax = 4;
bool IsOurMark(uint32_t mark) { return std::popcount(mark ^ kApplicationId) <= kFlippedBitsMax; }
// Each of the four bytes of SQLite's user_version holds the version. So a flipped bit does not look
// like a newer version.
constexpr uint32_t kSchemaVersion = 1;
constexpr uint32_t kVersionBytes = 0x01010101;

absl::Status DamagedSchema(const std::string& path, absl::string_view why) {
  return Error(errors::kDamaged, absl::StrCat(path, " is damaged: ", why));
}

enum class Owner { kNobody, kUs, kAnother };

absl::StatusOr<Owner> FindOwner(SqliteConnection* connection) {
  MUSTER_ASSIGN_OR_RETURN(const int64_t mark, connection->QueryInteger("PRAGMA application_id"));
  if (IsOurMark(static_cast<uint32_t>(mark))) return Owner::kUs;
  MUSTER_ASSIGN_OR_RETURN(const int64_t tables,
                          connection->QueryInteger("SELECT count(*) FROM sqlite_master"));
  return mark == 0 && tables == 0 ? Owner::kNobody : Owner::kAnother;
}

// Checks our own files as a whole, because they are small. Checks only our tables in other files.
absl::Status CheckIntegrity(SqliteConnection* connection, const SqliteSchema& schema, Owner owner) {
  std::vector<std::string> checks = {"PRAGMA integrity_check(1)"};
  if (owner == Owner::kAnother) {
    checks.clear();
    for (const SqliteSchema::Part& part : schema.parts) {
      checks.push_back(absl::StrCat("PRAGMA quick_check('", part.name, "')"));
    }
  }
  for (const std::string& check : checks) {
    MUSTER_ASSIGN_OR_RETURN(const std::string result, connection->QueryText(check.c_str()));
    if (result != "ok") return DamagedSchema(connection->path(), result);
  }
  return absl::OkStatus();
}

absl::Status Create(SqliteConnection* connection, const std::vector<const char*>& parts,
                    Owner owner) {
  return connection->InTransaction([&]() -> absl::Status {
    for (const char* part : parts) MUSTER_RETURN_IF_ERROR(connection->Execute(part));
    if (owner != Owner::kNobody) return absl::OkStatus();
    // Set these before WAL mode, so that they are in the file itself and not only in its log.
    const std::string marks = absl::StrCat("PRAGMA application_id=", kApplicationId,
                                           ";PRAGMA user_version=", kVersionBytes);
    return connection->Execute(marks.c_str());
  });
}

// kAborted: a table has other columns than ours, or the schema is damaged.
absl::Status EnsureTables(SqliteConnection* connection, const SqliteSchema& schema, Owner owner) {
  std::vector<const char*> missing;
  for (const SqliteSchema::Part& part : schema.parts) {
    SqliteStatement find(connection, "SELECT 1 FROM sqlite_master WHERE name = ?1");
    find.BindText(1, part.name);
    MUSTER_ASSIGN_OR_RETURN(const bool found, find.Step());
    if (!found) missing.push_back(part.create);
  }
  if (!missing.empty()) MUSTER_RETURN_IF_ERROR(Create(connection, missing, owner));
  for (const SqliteSchema::Part& part : schema.parts) {
    if (part.columns == nullptr) continue;
    const std::string use = absl::StrCat("SELECT ", part.columns, " FROM ", part.name, " LIMIT 0");
    const absl::Status usable = SqliteStatement(connection, use.c_str()).Run();
    if (absl::IsAborted(usable) && owner == Owner::kAnother) {
      return Error(errors::kForeignData,
                   absl::StrCat(connection->path(), " has a table ", part.name,
                                " that belongs to another application"),
                   "choose another file");
    }
    MUSTER_RETURN_IF_ERROR(usable);
  }
  return absl::OkStatus();
}

absl::StatusOr<Owner> Prepare(SqliteConnection* connection, const SqliteSchema& schema) {
  const SqliteConnection::Header header = connection->ReadHeader();
  if (header.file_bytes > 0 && !header.is_sound) {
    return DamagedSchema(connection->path(), "it has no valid SQLite header");
  }
  MUSTER_RETURN_IF_ERROR(connection->Configure());
  MUSTER_ASSIGN_OR_RETURN(const Owner owner, FindOwner(connection));
  if (owner == Owner::kAnother && !schema.may_be_guest) {
    return Error(errors::kForeignData, connection->path() + " is another application's database",
                 "move it elsewhere");
  }
  if (owner == Owner::kUs) MUSTER_RETURN_IF_ERROR(CheckSqliteVersion(connection));
  if (owner == Owner::kUs) MUSTER_RETURN_IF_ERROR(CheckIntegrity(connection, schema, owner));
  MUSTER_RETURN_IF_ERROR(EnsureTables(connection, schema, owner));
  if (owner == Owner::kAnother) MUSTER_RETURN_IF_ERROR(CheckIntegrity(connection, schema, owner));
  if (owner != Owner::kAnother) {
    MUSTER_RETURN_IF_ERROR(connection->QueryText("PRAGMA journal_mode=WAL").status());
  }
  return owner;
}

bool IsEmptyFile(const std::string& path) {
  struct stat info {};
  return stat(path.c_str(), &info) == 0 && info.st_size == 0;
}

absl::StatusOr<SqliteDatabase> OpenOrCreate(const std::string& path, const SqliteSchema& schema,
                                            std::vector<std::string>* notices) {
  const bool was_empty = IsEmptyFile(path);
  MUSTER_RETURN_IF_ERROR(CreateSqliteFile(path));
  absl::StatusOr<SqliteDatabase> database = OpenSqliteDatabase(path, schema);
  if (was_empty && database.ok()) {
    notices->push_back(absl::StrCat(path, " was empty; its previous contents are lost"));
  }
  // A new file that a full disk has left empty would later look as if it had lost its content.
  if (!was_empty && !database.ok() && IsEmptyFile(path)) unlink(path.c_str());
  return database;
}

}  // namespace

absl::StatusOr<SqliteFileLock> SqliteFileLock::Take(const std::string& path) {
  const std::string name = path + ".lock";
  const int fd = open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, kMode);
  if (fd < 0) return FileError("create", name, errno);
  SqliteFileLock lock(fd);
  for (int waited = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; waited += kRetryMillis) {
    if (errno != EWOULDBLOCK && errno != EINTR) return FileError("lock", name, errno);
    if (waited >= kWaitMillis) return SqliteLockedError(path, name);
    poll(nullptr, 0, kRetryMillis);
  }
  return lock;
}

absl::Status CheckSqlitePath(const std::string& path) {
  for (const std::string_view end : {".db", ".sqlite", ".sqlite3"}) {
    if (std::string_view(path).ends_with(end)) return absl::OkStatus();
  }
  struct stat info {};
  if (lstat((path + ".lock").c_str(), &info) == 0) return absl::OkStatus();
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return absl::OkStatus();  // opening it as a database gives a better error
  char head[kFileMagic.size()];
  const ssize_t bytes = read(fd, head, sizeof head);
  close(fd);
  if (bytes <= 0 || std::string_view(head, static_cast<size_t>(bytes)) == kFileMagic) {
    return absl::OkStatus();
  }
  return Error(errors::kForeignData,
               absl::StrCat("cannot use ", path, ": it is not a SQLite database"),
               "choose another file");
}

absl::Status CreateSqliteFile(const std::string& path) {
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, kMode);
  if (fd >= 0) {
    // close() drops all locks that this process holds on the file, also those of SQLite. The file
    // is new, so there are none.
    fchmod(fd, kMode);
    close(fd);
    RemoveLogs(path);
    return absl::OkStatus();
  }
  if (errno != EEXIST) return FileError("create", path, errno);
  struct stat info {};
  if (stat(path.c_str(), &info) != 0) return FileError("read", path, errno);
  if (S_ISREG(info.st_mode)) return absl::OkStatus();
  return Error(errors::kBadPath,
               absl::StrCat("cannot use ", path, ": it is a directory or a device"),
               "move it elsewhere, or choose another file");
}

absl::StatusOr<std::string> MoveAsideSqliteFile(const std::string& path) {
  const std::string oldest = DamagedName(path, kDamagedKept);
  unlink(oldest.c_str());
  RemoveLogs(oldest);
  for (int number = kDamagedKept - 1; number >= 1; --number) {
    MUSTER_RETURN_IF_ERROR(RenameAll(DamagedName(path, number), DamagedName(path, number + 1)));
  }
  const std::string name = DamagedName(path, 1);
  MUSTER_RETURN_IF_ERROR(RenameAll(path, name));
  return name;
}

// ---- The content of a file ----

absl::Status CheckSqliteVersion(SqliteConnection* connection) {
  MUSTER_ASSIGN_OR_RETURN(const int64_t stored, connection->QueryInteger("PRAGMA user_version"));
  const auto bytes = static_cast<uint32_t>(stored);
  if (bytes == kVersionBytes) return absl::OkStatus();
  const uint32_t version = bytes & 0xff;
  if (version <= kSchemaVersion || bytes != version * 0x01010101u) {
    return DamagedSchema(connection->path(), "its version number is not valid");
  }
  return Error(errors::kUnknownFormat,
               absl::StrCat(connection->path(), " has format ", version,
                            ", and this version of Muster reads only format ", kSchemaVersion),
               kInstallNewer);
}

absl::StatusOr<SqliteDatabase> OpenSqliteDatabase(const std::string& path,
                                                  const SqliteSchema& schema) {
  MUSTER_ASSIGN_OR_RETURN(SqliteConnection connection, SqliteConnection::Open(path));
  absl::StatusOr<Owner> owner = Prepare(&connection, schema);
  if (owner.ok()) {
    connection.CheckpointOnClose();
    return SqliteDatabase{std::move(connection), *owner == Owner::kAnother};
  }
  // Our SQL is valid for every sound file. So an SQL error means a damaged format or schema.
  if (absl::IsAborted(owner.status())) owner = DamagedSchema(path, Error::Of(owner.status()).fact);
  const SqliteConnection::Header header = connection.ReadHeader();
  if (absl::IsDataLoss(owner.status()) && header.is_sound && !IsOurMark(header.application_id)) {
    return ForeignDamageError(owner.status(), schema);
  }
  return owner.status();
}

absl::StatusOr<SqliteDatabase> OpenOrReplaceSqliteDatabase(const std::string& path,
                                                           const SqliteSchema& schema,
                                                           std::vector<std::string>* notices) {
  absl::StatusOr<SqliteDatabase> database = OpenOrCreate(path, schema, notices);
  if (!absl::IsDataLoss(database.status())) return database;
  MUSTER_RETURN_IF_ERROR(SetAsideSqliteFile(path, database.status(), notices));
  return OpenOrCreate(path, schema, notices);
}

absl::Status ForeignDamageError(const absl::Status& damage, const SqliteSchema& schema) {
  return Error(errors::kForeignData,
               Error::Of(damage).fact + "; it is another application's database",
               schema.may_be_guest ? "repair it, or choose another file" : "move it elsewhere");
}

absl::Status SetAsideSqliteFile(const std::string& path, const absl::Status& damage,
                                std::vector<std::string>* notices) {
  MUSTER_ASSIGN_OR_RETURN(const std::string moved, MoveAsideSqliteFile(path));
  notices->push_back(absl::StrCat(path, " was damaged and was renamed to ", moved,
                                  "; a new file was created (", Error::Of(damage).fact, ")"));
  return absl::OkStatus();
}

}  // namespace muster::store
