#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/store/disk/sqlite_connection.h"
#include "src/store/disk/sqlite_schema.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/journal/journal_record.h"

namespace muster::store {

// The two tables of events.db. `stream` holds events and gaps by their place, `state` everything
// else by a key. Each row has a checksum. A wrong one is kDataLoss; other errors are those of
// sqlite_connection.h.
class JournalTables {
 public:
  static const SqliteSchema& Schema();
  // Both must outlive this object, and must not move.
  JournalTables(SqliteConnection* connection, const JournalClock* clock);

  // ---- state ----
  absl::Status Put(std::string_view key, std::string_view record);
  absl::Status Erase(std::string_view key);
  // kNotFound: there is none.
  absl::StatusOr<std::string> Get(std::string_view key);
  absl::Status VisitState(
      const std::function<void(std::string_view key, std::string_view record)>& visit);

  // ---- stream ----
  // Replaces a row of the same place. Then it is the same entry: after an error, a batch can be
  // written twice.
  absl::Status AddEntry(const JournalEntry& entry);
  absl::Status EraseAt(const Sequence& place);
  // Whether a later event has the same name and key.
  absl::StatusOr<bool> IsReplaced(const JournalEntry& entry);

  // Return rows in the order of their places, until `visit` returns false. Do not change the table
  // meanwhile.
  using Visit = std::function<bool(JournalEntry entry)>;
  absl::Status VisitAll(const Visit& visit);
  // Leaves out events that were replaced.
  absl::Status VisitAfter(const Sequence& place, const Visit& visit);
  absl::Status VisitEvents(const Visit& visit);
  absl::Status VisitEventsOf(uint64_t sender_hi, const Visit& visit);
  absl::Status VisitGaps(const Visit& visit);

 private:
  absl::Status VisitRows(SqliteStatement* rows, const Visit& visit);

  SqliteConnection* connection_;
  const JournalClock& clock_;
  // These run for each event, so SQLite parses them only once.
  SqliteStatement put_;
  SqliteStatement add_;
  SqliteStatement erase_at_;
};

}  // namespace muster::store
