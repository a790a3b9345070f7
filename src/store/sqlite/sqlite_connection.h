#pragma once

#include <sqlite3.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace muster::store {

// A connection to an existing SQLite file. Its calls block on the disk. Errors:
//   kDataLoss     the file is damaged, or is not a database
//   kAborted      the schema does not fit the statement; for example, a table was dropped
//   others        as in presence_store.h
class SqliteConnection {
 public:
  static constexpr int kBusyMillis = 1500;  // the longest wait for another process that writes
  static constexpr int kCacheKib = 256;

  // The first 100 bytes of the file. They are read without SQLite's locks.
  struct Header {
    int64_t file_bytes = 0;
    bool is_sound = false;  // has the magic bytes, and no field is out of range
    uint32_t application_id = 0;
  };

  static absl::StatusOr<SqliteConnection> Open(const std::string& path);
  // Also works on a full or read-only disk. The calls that write fail. It takes no lock, so no
  // other process may write the file.
  static absl::StatusOr<SqliteConnection> OpenToRead(const std::string& path);

  // Sets the pragmas of this connection. May read the file.
  absl::Status Configure();
  absl::Status Execute(const char* sql);
  // Runs `work`. If it fails, nothing of it stays in the file.
  absl::Status InTransaction(const std::function<absl::Status()>& work);
  // Return the first column of the first row; kNotFound if there is no row.
  absl::StatusOr<int64_t> QueryInteger(const char* sql);
  absl::StatusOr<std::string> QueryText(const char* sql);

  Header ReadHeader();
  // Whether the path now names another file, or none.
  bool HasMoved();
  // From now on, the last process that closes the file writes its log back. Before this call,
  // closing leaves the file as it is, so that a damaged file stays as evidence.
  void CheckpointOnClose();
  // Makes all transactions until now safe from a power cut.
  absl::Status SyncLog();
  // Frees the page cache.
  void ReleaseMemory();

  absl::Status ErrorOf(int result) const;
  sqlite3* get() const { return database_.get(); }
  const std::string& path() const { return path_; }

 private:
  SqliteConnection(sqlite3* database, std::string path);
  static absl::StatusOr<SqliteConnection> OpenName(const std::string& name, int flags,
                                                   const std::string& path);
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> database_;
  std::string path_;
};

// The error if another process keeps `locked`, which is `path` or its lock file, locked for too
// long.
absl::Status SqliteLockedError(const std::string& path, const std::string& locked);

// A statement. The connection must outlive it. Parameters count from 1, columns from 0, as in
// SQLite.
class SqliteStatement {
 public:
  SqliteStatement(SqliteConnection* connection, const char* sql);
  SqliteStatement(const SqliteStatement&) = delete;
  SqliteStatement& operator=(const SqliteStatement&) = delete;
  ~SqliteStatement();

  // Texts and blobs must stay valid until the last Step().
  void BindText(int parameter, std::string_view text);
  void BindBlob(int parameter, std::string_view bytes);
  void BindInteger(int parameter, int64_t value);
  void BindNull(int parameter);
  void BindValue(int parameter, const sqlite3_value* value);

  // Returns true if there is a row. Also returns errors of the Bind calls.
  absl::StatusOr<bool> Step();
  // For a statement without result rows.
  absl::Status Run() { return Step().status(); }
  // Ends this run, so that the statement can get new parameters.
  void Reset();

  // Valid until the next Step(). Empty for a value of another type.
  std::string_view Text(int column) const;
  std::string_view Blob(int column) const;
  // 0 for a value of another type.
  int64_t Integer(int column) const;
  sqlite3_value* Value(int column) const;

 private:
  SqliteConnection* connection_;
  sqlite3_stmt* statement_ = nullptr;
  int result_;
};

}  // namespace muster::store
