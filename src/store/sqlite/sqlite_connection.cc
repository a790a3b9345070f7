#include "src/store/sqlite/sqlite_connection.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/base/system_error.h"
#include "src/store/disk/durable_file.h"
#include "src/store/disk/error_codes.h"

namespace muster::store {
namespace {

constexpr std::string_view kDatabaseMagic("SQLite format 3\0", 16);

// These settings apply only to this connection; the file does not store them. They keep memory
// small. With trusted_schema=OFF, a schema from another program cannot call unsafe functions.
constexpr char kSettings[] =
    "PRAGMA cache_size=-256;"  // KiB; kCacheKib
    "PRAGMA mmap_size=0;"
    "PRAGMA synchronous=NORMAL;"
    "PRAGMA wal_autocheckpoint=100;"
    "PRAGMA journal_size_limit=524288;"
    "PRAGMA temp_store=MEMORY;"
    "PRAGMA trusted_schema=OFF;"
    "PRAGMA cell_size_check=ON";
static_assert(SqliteConnection::kCacheKib == 256);

uint32_t BigEndian(const uint8_t* bytes) {
  return uint32_t{bytes[0]} << 24 | uint32_t{bytes[1]} << 16 | uint32_t{bytes[2]} << 8 | bytes[3];
}

bool IsSound(const std::array<uint8_t, 100>& header) {
  const uint32_t page = uint32_t{header[16]} << 8 | header[17];
  const bool page_ok = page == 1 || (page >= 512 && (page & (page - 1)) == 0);
  const auto is_version = [](uint8_t version) { return version == 1 || version == 2; };
  return std::memcmp(header.data(), kDatabaseMagic.data(), kDatabaseMagic.size()) == 0 && page_ok &&
         is_version(header[18]) && is_version(header[19]) && header[21] == 64 && header[22] == 32 &&
         header[23] == 32 && BigEndian(&header[44]) <= 4 && BigEndian(&header[56]) <= 3;
}

// `words` are SQLite's own.
Error SqliteCause(int primary, const std::string& words) {
  using Kind = absl::StatusCode;
  switch (primary) {
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
    case SQLITE_FORMAT:
      return {errors::kDamaged, words};
    case SQLITE_ERROR:
    case SQLITE_SCHEMA:
      return Error(errors::kSqliteError, words).WithKind(Kind::kAborted);
    case SQLITE_NOMEM:
      return SystemError(ENOMEM).WithKind(Kind::kResourceExhausted);
    case SQLITE_READONLY:
      return Error(errors::kSqliteError, words,
                   "this user must be able to write the file, its -wal and -shm files, and its "
                   "directory")
          .WithKind(Kind::kFailedPrecondition);
    case SQLITE_CONSTRAINT:
    case SQLITE_MISMATCH:
      return Error(errors::kSqliteError, words).WithKind(Kind::kFailedPrecondition);
    case SQLITE_PERM:
    case SQLITE_AUTH:
      return {errors::kFileForbidden, words};
    default:
      return {errors::kSqliteError, words};
  }
}

// If SQLite cannot create a -wal, -shm or -journal file, it tries to open that file read-only, and
// reports the ENOENT of this second attempt. Creating an unnamed file next to the database gives
// the real errno. Returns 0 if the cause is unknown.
int CauseOfMissingFile(const std::string& path) {
  std::error_code missing;
  const std::filesystem::path database = std::filesystem::canonical(path, missing);
  if (missing) return missing.value();
  const std::string directory = database.parent_path();
  const Descriptor file(open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
  return file.get() >= 0 || errno == EOPNOTSUPP ? 0 : errno;
}

// `which`: SQLITE_FCNTL_FILE_POINTER or SQLITE_FCNTL_JOURNAL_POINTER. Null: it is not open.
sqlite3_file* FileOf(sqlite3* database, int which) {
  sqlite3_file* file = nullptr;
  const bool has_file = sqlite3_file_control(database, "main", which, &file) == SQLITE_OK;
  return has_file && file != nullptr && file->pMethods != nullptr ? file : nullptr;
}

// A transaction begins with a store into the mapped -shm file. On a frozen disk, that page fault
// would wait with the lock of the process's memory, and so stop other threads. A write of no bytes
// changes nothing, and waits for the same thaw without that lock.
void AwaitThaw(sqlite3* database) {
  sqlite3_file* const file = FileOf(database, SQLITE_FCNTL_FILE_POINTER);
  if (file != nullptr) file->pMethods->xWrite(file, "", 0, 0);
}

void AwaitThawBeforeTransaction(sqlite3* database) {
  if (sqlite3_txn_state(database, nullptr) == SQLITE_TXN_NONE) AwaitThaw(database);
}

// SQLite allocates its -shm file by writing one byte into every 4 KiB. With smaller blocks, that
// leaves holes, and a store into one of them raises SIGBUS if the disk is full.
void* MapAllocated(void* address, size_t size, int protection, int flags, int fd, off_t offset) {
  const bool is_full = (protection & PROT_WRITE) != 0 &&
                       fallocate(fd, FALLOC_FL_KEEP_SIZE, offset, static_cast<off_t>(size)) != 0 &&
                       (errno == ENOSPC || errno == EDQUOT);
  return is_full ? MAP_FAILED : mmap(address, size, protection, flags, fd, offset);
}

int UseMapAllocated() {
  sqlite3_vfs* const system = sqlite3_vfs_find(nullptr);
  if (system == nullptr) return SQLITE_NOMEM;
  return system->xSetSystemCall(system, "mmap",
                                reinterpret_cast<sqlite3_syscall_ptr>(MapAllocated));
}

int CloseDatabase(sqlite3* database) {
  AwaitThaw(database);  // for the checkpoint
  return sqlite3_close_v2(database);
}

}  // namespace

SqliteConnection::SqliteConnection(sqlite3* database, std::string path)
    : database_(database, CloseDatabase), path_(std::move(path)) {}

absl::StatusOr<SqliteConnection> SqliteConnection::Open(const std::string& path) {
  absl::StatusOr<SqliteConnection> connection = OpenName(path, SQLITE_OPEN_READWRITE, path);
  if (connection.ok() && sqlite3_db_readonly(connection->get(), "main") == 1) {
    // SQLite does not say whether the disk or the file's mode is the reason.
    const int error = access(path.c_str(), W_OK) != 0 ? errno : EACCES;
    return Error::Of(FileError("write", path, error))
        .WithKind(absl::StatusCode::kFailedPrecondition);
  }
  return connection;
}

absl::StatusOr<SqliteConnection> SqliteConnection::OpenToRead(const std::string& path) {
  const std::string name =
      absl::StrCat("file:", absl::StrReplaceAll(path, {{"%", "%25"}, {"?", "%3f"}, {"#", "%23"}}));
  // Without a log, SQLite wants to create one, even if it only reads. `immutable` prevents that.
  struct stat log {};
  const bool has_log = stat((path + "-wal").c_str(), &log) == 0 && log.st_size > 0;
  MUSTER_ASSIGN_OR_RETURN(SqliteConnection connection,
                          OpenName(name + (has_log ? "?mode=ro&vfs=unix-none" : "?immutable=1"),
                                   SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, path));
  // The index of the log is then in memory: a -shm file would need room. A connection that only
  // reads cannot take the lock of this mode, so it uses `unix-none`.
  MUSTER_RETURN_IF_ERROR(connection.Execute("PRAGMA locking_mode=EXCLUSIVE"));
  return connection;
}

absl::StatusOr<SqliteConnection> SqliteConnection::OpenName(const std::string& name, int flags,
                                                            const std::string& path) {
  [[maybe_unused]] static const int once = UseMapAllocated();
  sqlite3* database = nullptr;
  // NOMUTEX is safe: only one thread at a time uses the connection.
  const int result = sqlite3_open_v2(name.c_str(), &database, flags | SQLITE_OPEN_NOMUTEX, nullptr);
  SqliteConnection connection(database, path);
  if (database == nullptr) return SqliteCause(SQLITE_NOMEM, "").At("cannot use " + path);
  if (result != SQLITE_OK) return connection.ErrorOf(result);
  sqlite3_extended_result_codes(database, 1);
  sqlite3_busy_timeout(database, kBusyMillis);
  sqlite3_db_config(database, SQLITE_DBCONFIG_LOOKASIDE, nullptr, 0, 0);
  sqlite3_db_config(database, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
  sqlite3_db_config(database, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  return connection;
}

absl::Status SqliteConnection::Configure() { return Execute(kSettings); }

absl::Status SqliteConnection::Execute(const char* sql) {
  AwaitThawBeforeTransaction(get());
  const int result = sqlite3_exec(get(), sql, nullptr, nullptr, nullptr);
  return result == SQLITE_OK ? absl::OkStatus() : ErrorOf(result);
}

absl::Status SqliteConnection::InTransaction(const std::function<absl::Status()>& work) {
  // IMMEDIATE locks out other writers from the start.
  MUSTER_RETURN_IF_ERROR(Execute("BEGIN IMMEDIATE"));
  absl::Status status = work();
  if (status.ok()) status = Execute("COMMIT");
  // This fails if the error has already rolled back. That does no harm.
  if (!status.ok()) Execute("ROLLBACK").IgnoreError();
  return status;
}

absl::StatusOr<int64_t> SqliteConnection::QueryInteger(const char* sql) {
  SqliteStatement statement(this, sql);
  MUSTER_ASSIGN_OR_RETURN(const bool has_row, statement.Step());
  if (!has_row) return absl::NotFoundError("no row");
  return statement.Integer(0);
}

absl::StatusOr<std::string> SqliteConnection::QueryText(const char* sql) {
  SqliteStatement statement(this, sql);
  MUSTER_ASSIGN_OR_RETURN(const bool has_row, statement.Step());
  if (!has_row) return absl::NotFoundError("no row");
  return std::string(statement.Text(0));
}

SqliteConnection::Header SqliteConnection::ReadHeader() {
  Header header;
  sqlite3_file* const file = FileOf(get(), SQLITE_FCNTL_FILE_POINTER);
  if (file == nullptr) return header;
  sqlite3_int64 size = 0;
  if (file->pMethods->xFileSize(file, &size) == SQLITE_OK) header.file_bytes = size;
  std::array<uint8_t, 100> bytes{};
  if (file->pMethods->xRead(file, bytes.data(), bytes.size(), 0) != SQLITE_OK) return header;
  header.is_sound = IsSound(bytes);
  header.application_id = BigEndian(&bytes[68]);
  return header;
}

bool SqliteConnection::HasMoved() {
  int moved = 0;
  sqlite3_file_control(get(), "main", SQLITE_FCNTL_HAS_MOVED, &moved);
  return moved != 0;
}

void SqliteConnection::CheckpointOnClose() {
  sqlite3_db_config(get(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 0, nullptr);
}

absl::Status SqliteConnection::SyncLog() {
  sqlite3_file* const log = FileOf(get(), SQLITE_FCNTL_JOURNAL_POINTER);
  errno = 0;
  if (log == nullptr || log->pMethods->xSync(log, SQLITE_SYNC_NORMAL) == SQLITE_OK) return {};
  return FileError("sync", path_, errno != 0 ? errno : EIO);
}

void SqliteConnection::ReleaseMemory() { sqlite3_db_release_memory(get()); }

absl::Status SqliteConnection::ErrorOf(int result) const {
  const int primary = result & 0xff;
  int error = primary == SQLITE_FULL ? ENOSPC : sqlite3_system_errno(get());
  if (primary == SQLITE_CANTOPEN && error == ENOENT) error = CauseOfMissingFile(path_);
  const bool is_of_system =
      primary == SQLITE_FULL || primary == SQLITE_CANTOPEN || primary == SQLITE_IOERR;
  if (is_of_system && error != 0) return FileError("use", path_, error);
  if (primary == SQLITE_BUSY || primary == SQLITE_LOCKED || primary == SQLITE_PROTOCOL) {
    return SqliteLockedError(path_, path_);
  }
  return SqliteCause(primary, sqlite3_errmsg(get())).At("cannot use " + path_);
}

absl::Status SqliteLockedError(const std::string& path, const std::string& locked) {
  return Error(errors::kFileLocked,
               absl::StrCat("cannot use ", path, ": ",
                            locked == path ? "another process keeps it locked"
                                           : "another process has locked " + locked),
               "if this persists, stop that process; find it with: fuser -v " + ShellWord(locked));
}

SqliteStatement::SqliteStatement(SqliteConnection* connection, const char* sql)
    : connection_(connection),
      result_(sqlite3_prepare_v2(connection->get(), sql, -1, &statement_, nullptr)) {}

SqliteStatement::~SqliteStatement() { sqlite3_finalize(statement_); }

void SqliteStatement::BindText(int parameter, std::string_view text) {
  if (result_ != SQLITE_OK) return;
  result_ = sqlite3_bind_text(statement_, parameter, text.data(), static_cast<int>(text.size()),
                              SQLITE_STATIC);
}

void SqliteStatement::BindBlob(int parameter, std::string_view bytes) {
  if (result_ != SQLITE_OK) return;
  result_ = sqlite3_bind_blob(statement_, parameter, bytes.data(), static_cast<int>(bytes.size()),
                              SQLITE_STATIC);
}

void SqliteStatement::BindInteger(int parameter, int64_t value) {
  if (result_ == SQLITE_OK) result_ = sqlite3_bind_int64(statement_, parameter, value);
}

void SqliteStatement::BindNull(int parameter) {
  if (result_ == SQLITE_OK) result_ = sqlite3_bind_null(statement_, parameter);
}

void SqliteStatement::BindValue(int parameter, const sqlite3_value* value) {
  if (result_ == SQLITE_OK) result_ = sqlite3_bind_value(statement_, parameter, value);
}

absl::StatusOr<bool> SqliteStatement::Step() {
  if (result_ != SQLITE_OK) return connection_->ErrorOf(result_);
  AwaitThawBeforeTransaction(connection_->get());
  const int result = sqlite3_step(statement_);
  if (result == SQLITE_ROW) return true;
  if (result == SQLITE_DONE) return false;
  return connection_->ErrorOf(result);
}

void SqliteStatement::Reset() {
  if (statement_ == nullptr) return;  // it was not valid, and still is not
  sqlite3_reset(statement_);
  result_ = SQLITE_OK;
}

std::string_view SqliteStatement::Text(int column) const {
  if (sqlite3_column_type(statement_, column) != SQLITE_TEXT) return {};
  const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(statement_, column));
  const auto bytes = static_cast<size_t>(sqlite3_column_bytes(statement_, column));
  return text == nullptr ? std::string_view() : std::string_view(text, bytes);
}

std::string_view SqliteStatement::Blob(int column) const {
  if (sqlite3_column_type(statement_, column) != SQLITE_BLOB) return {};
  const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  const auto size = static_cast<size_t>(sqlite3_column_bytes(statement_, column));
  return bytes == nullptr ? std::string_view() : std::string_view(bytes, size);
}

int64_t SqliteStatement::Integer(int column) const {
  return sqlite3_column_type(statement_, column) == SQLITE_INTEGER
             ? sqlite3_column_int64(statement_, column)
             : 0;
}

sqlite3_value* SqliteStatement::Value(int column) const {
  return sqlite3_column_value(statement_, column);
}

}  // namespace muster::store
