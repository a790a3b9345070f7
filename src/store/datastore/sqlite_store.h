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
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/datastore/sqlite_rows.h"
#include "src/store/datastore/threaded_store.h"
#include "src/store/sqlite/sqlite_connection.h"

namespace muster::store {

// A store in a SQLite file, "sqlite:PATH". The connection stays open. A disk that hangs blocks only
// the store's own thread. The operation fails at its time limit. Later operations fail at once,
// until the disk answers.
extern const BackEnd kSqliteBackEnd;

// The operations of a PresenceStore on a SQLite file, as blocking calls. All agents of a host can
// share the file. Each operation first repairs the file: it creates a missing file, opens a
// replaced file again, and renames a damaged one. Use it on one thread at a time, never on the
// loop's.
class SqliteFile final : public StoreClient {
 public:
  // A scan returns at most this many rows, the freshest. This limits the work on the loop.
  static constexpr size_t kRowsMax = 4096;

  // Uses only the cluster and the clocks of `options`.
  SqliteFile(std::string path, const PresenceOptions& options);

  absl::StatusOr<size_t> Upsert(const PresenceRecord& record, Duration ttl) override;
  absl::StatusOr<PresenceScan> Scan() override;
  absl::StatusOr<bool> Erase(const HostId& id, Incarnation upto) override;
  void Disconnect() override { connection_.reset(); }
  std::string file() const override { return path_; }
  std::vector<std::string> TakeNotices() override { return std::exchange(notices_, {}); }

 private:
  template <typename Result>
  absl::StatusOr<Result> Perform(const std::function<absl::StatusOr<Result>()>& work);
  absl::Status Reach();
  absl::Status OpenLocked();
  absl::Status SetAside(const absl::Status& damage);
  void NoteFile();
  void RemoveStaleLog();
  absl::StatusOr<size_t> CountLive();
  absl::StatusOr<PresenceScan> ReadRows();

  const std::string path_;
  std::string cluster_;
  std::function<int64_t()> wall_us_;
  std::function<TimePoint()> monotonic_;
  std::optional<SqliteConnection> connection_;
  bool is_foreign_ = false;
  RowWatch watch_;
  // Device and inode of the file that was opened last, and the inode of its log; 0 if unknown.
  uint64_t device_ = 0;
  uint64_t inode_ = 0;
  uint64_t log_inode_ = 0;
  std::vector<std::string> notices_;
};

}  // namespace muster::store
