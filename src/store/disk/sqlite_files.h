#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/store/disk/durable_file.h"

// Functions that create a SQLite file, and rename a damaged one. A process must hold the file's
// lock to do this. So one process does it, and the others find it done. All functions block on the
// disk.
namespace muster::store {

// A kernel lock on PATH.lock, held while this object lives. It ends with the process. PATH.lock
// itself stays, and does no harm.
class SqliteFileLock {
 public:
  static constexpr int kWaitMillis = 2000;

  // Returns kUnavailable if another process holds the lock for longer than kWaitMillis.
  static absl::StatusOr<SqliteFileLock> Take(const std::string& path);

 private:
  explicit SqliteFileLock(int fd) : file_(fd) {}
  Descriptor file_;
};

// A mistyped path must not make us rename another program's file as damaged. So this returns
// kFailedPrecondition for a file that is not empty and does not look like a database: there is no
// PATH.lock, and neither its name nor its first bytes are those of a database.
absl::Status CheckSqlitePath(const std::string& path);

// Creates an empty file with mode 0600, unless the file exists. The folder must exist. For a new
// file, removes the logs that a deleted database left behind. Returns kFailedPrecondition if the
// path is not a regular file.
absl::Status CreateSqliteFile(const std::string& path);

inline constexpr int kDamagedKept = 3;

// Renames the file and its logs to PATH.damaged-1, and returns this name. Older damaged files
// become -2 and -3. The oldest is deleted.
absl::StatusOr<std::string> MoveAsideSqliteFile(const std::string& path);

}  // namespace muster::store
