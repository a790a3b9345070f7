#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/store/disk/durable_file.h"
#include "src/store/sqlite/sqlite_connection.h"

// Functions that create, check and open a SQLite file, and rename a damaged one. If several
// processes use the file, the caller holds its SqliteFileLock. So one process does it, and the
// others find it done. All functions block on the disk.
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

// ---- The content of a file ----

// The tables and indexes of one of our files.
struct SqliteSchema {
  struct Part {
    const char* name;
    const char* create;
    const char* columns;  // of a table: those that we use, as in SELECT; null for an index
  };
  std::vector<Part> parts;
  // Whether another program's database may contain them. We never change the settings of such a
  // database, and never rename it.
  bool may_be_guest = false;
};

// A connection to a checked file that contains our tables.
struct SqliteDatabase {
  SqliteConnection connection;
  bool is_foreign = false;  // it is another program's database
};

// Opens an existing file, which may be empty. Checks the header, the version, the integrity and the
// columns that we use, and creates the tables and indexes that are missing. A later version may
// have added others.
//   kDataLoss            our file is damaged, and must be renamed
//   kFailedPrecondition  a newer version wrote the file, another program's file is damaged, or it
//                        has a different table with our name
absl::StatusOr<SqliteDatabase> OpenSqliteDatabase(const std::string& path,
                                                  const SqliteSchema& schema);

// The same, but also creates a missing file and replaces a damaged one. Then it adds a notice for
// users.
absl::StatusOr<SqliteDatabase> OpenOrReplaceSqliteDatabase(const std::string& path,
                                                           const SqliteSchema& schema,
                                                           std::vector<std::string>* notices);

// kFailedPrecondition: a newer version wrote the file. OpenSqliteDatabase() checks this by itself.
absl::Status CheckSqliteVersion(SqliteConnection* connection);

// The error for damage in another program's database, which we never rename.
absl::Status ForeignDamageError(const absl::Status& damage, const SqliteSchema& schema);

// Renames a damaged file, and adds a notice for users.
absl::Status SetAsideSqliteFile(const std::string& path, const absl::Status& damage,
                                std::vector<std::string>* notices);

}  // namespace muster::store
