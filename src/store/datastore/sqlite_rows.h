#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/sqlite/sqlite_connection.h"
#include "src/store/sqlite/sqlite_files.h"

namespace muster::store {

// Decides which rows of a file are live. Each row carries the writer's wall clock (its stamp), and
// the wall clock may jump by an hour in either direction. So the stamp only says how old the row
// was when this process first saw it. From then on, the monotonic clock counts. If the stamp has
// changed since the last look, the row was written after that look, whatever the wall clock says.
// This means:
//   - A process that watches all the time never misses a row that is refreshed within its TTL.
//   - A process that has just started shows such a row after its next refresh at the latest.
//   - A row whose writer is dead is shown for at most its TTL plus the size of the jump.
class RowWatch {
 public:
  struct Verdict {
    Duration age;        // estimated time since the last write; never negative
    bool live = false;   // younger than the TTL
    bool sweep = false;  // remove it: expired by the wall clock, and unchanged for a whole TTL
  };

  // Starts a look at all rows of the file. Read `now` first, then `wall_us`, then the rows.
  void BeginLook(int64_t wall_us, TimePoint now);
  // Adds a row to this look.
  Verdict See(const std::string& key, int64_t stamp_us, Duration ttl);
  // Ends a complete look. Forgets the rows that it did not see.
  void EndLook();
  // Like See(), but for a single row outside a look. Remembers nothing.
  Verdict Judge(const std::string& key, int64_t stamp_us, Duration ttl, int64_t wall_us,
                TimePoint now) const;
  // Call this if the file was replaced: its rows may be older than the last look.
  void ForgetLook() { last_look_.reset(); }
  size_t size() const { return rows_.size(); }

 private:
  struct Seen {
    int64_t stamp_us = 0;
    Duration age;     // at the time `since`
    TimePoint since;  // first sight of the row with this stamp
    uint64_t look = 0;
  };
  Duration AgeAtFirstSight(int64_t stamp_us, int64_t wall_us, TimePoint now) const;
  static Verdict VerdictOn(const Seen& seen, Duration ttl, int64_t wall_us, TimePoint now);

  std::map<std::string, Seen> rows_;
  std::optional<TimePoint> last_look_;  // start of the last complete look
  int64_t wall_us_ = 0;                 // of the current look
  TimePoint now_;
  uint64_t look_ = 0;
};

// Reads and writes rows of the table muster_presence. All functions block on the disk. Errors are
// those of sqlite_connection.h.

const SqliteSchema& PresenceSchema();

// Identifies one version of a row. This also works for a row with damaged columns.
class SqliteRowKey {
 public:
  explicit SqliteRowKey(const SqliteStatement& row);
  const sqlite3_value* part(size_t index) const { return parts_[index].get(); }
  static constexpr size_t kParts = 3;  // cluster, id, stamp_us

 private:
  struct Free {
    void operator()(sqlite3_value* value) const { sqlite3_value_free(value); }
  };
  std::vector<std::unique_ptr<sqlite3_value, Free>> parts_;
};

struct SqliteRow {
  bool is_sealed = false;  // the row's checksum is right; otherwise the fields may be wrong
  std::string_view cluster;
  HostId id;
  Incarnation incarnation;
  int64_t stamp_us = 0;
  Duration ttl;
  std::string_view record;         // empty if it was not requested
  const SqliteStatement* columns;  // for a SqliteRowKey

  // The key for RowWatch. It is the same for all versions of the row.
  std::string WatchKey() const;
};

std::string SqliteWatchKey(std::string_view cluster, const HostId& id);

// Inserts or replaces the row of record.id in one transaction. Its stamp is `wall_us`. If the old
// row has the same stamp, the new stamp is one higher, so that readers see the change. `then`, if
// set, runs in the same transaction, so no other process writes in between.
absl::Status WriteSqliteRow(SqliteConnection* connection, const PresenceRecord& record,
                            int64_t wall_us, Duration ttl,
                            const std::function<absl::Status()>& then = nullptr);

// Calls `visit` for each row of all clusters. The views in a row are valid only during the call.
absl::Status VisitSqliteRows(SqliteConnection* connection, bool with_records,
                             const std::function<void(const SqliteRow&)>& visit);

struct ErasedSqliteRow {
  bool erased = false;
  int64_t stamp_us = 0;
  Duration ttl;
};
// Removes a row in one transaction, unless its incarnation is above `upto`. Also removes a row with
// a wrong checksum.
absl::StatusOr<ErasedSqliteRow> EraseSqliteRow(SqliteConnection* connection,
                                               std::string_view cluster, const HostId& id,
                                               Incarnation upto);

// Removes the rows of `keys`, except rows that were written again.
absl::Status SweepSqliteRows(SqliteConnection* connection, const std::vector<SqliteRowKey>& keys);

}  // namespace muster::store
