#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/store/disk/sqlite_connection.h"

namespace muster::store {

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
// have added others. If several processes use the file, the caller holds its SqliteFileLock; this
// also applies to the functions below.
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

// Renames a damaged file, and adds a notice for users.
absl::Status SetAsideSqliteFile(const std::string& path, const absl::Status& damage,
                                std::vector<std::string>* notices);

}  // namespace muster::store
