#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"
#include "src/store/sqlite/sqlite_connection.h"
#include "src/store/sqlite/sqlite_files.h"

namespace muster::store {

// The rows of events.db as bytes, in the format of proto/journal.proto. The bytes of a row are read
// only if its checksum is right. So they are always valid.

// The clock of the file. It runs with the monotonic clock while the agent runs, and with the wall
// clock in between. So a change of the wall clock makes no stored event older or younger.
class JournalClock {
 public:
  // For a new file.
  void Begin(const JournalTime& now);
  // Goes on after the last life sign, and returns the time since then.
  Duration Continue(const JournalTime& now, std::string_view life_sign);
  std::string LifeSign(const JournalTime& now, bool keeps_removals = false) const;

  // A file can hold any number, so these saturate.
  int64_t ToFile(TimePoint time) const { return (time + offset_).micros(); }
  TimePoint FromFile(int64_t clock_us) const { return TimePoint::FromMicros(clock_us) - offset_; }

 private:
  Duration offset_;
};

std::string Encode(const JournalEntry& entry, const JournalClock& clock);
JournalEntry DecodeEntry(const Sequence& place, std::string_view bytes, const JournalClock& clock);

std::string Encode(const UserEvent& event, const JournalClock& clock);
UserEventRef DecodeEvent(std::string_view bytes, const JournalClock& clock);

std::string Encode(const JournalSender& sender, const JournalClock& clock);
JournalSender DecodeSender(std::string_view bytes, const JournalClock& clock);

std::string Encode(const JournalCursor& cursor, const JournalClock& clock);
JournalCursor DecodeCursor(std::string_view name, std::string_view bytes,
                           const JournalClock& clock);
TimePoint TimeOf(std::string_view life_sign, const JournalClock& clock);
// Whether the run that wrote this life sign kept JournalCursor::read_at up to date.
bool NotesReaders(std::string_view life_sign);
bool KeepsRemovals(std::string_view life_sign);

std::string EncodeStamp(uint64_t stamp);
uint64_t DecodeStamp(std::string_view bytes);

// A place as one number, in the same order. Places that no agent gives out become the highest
// numbers.
int64_t PackPlace(const Sequence& place);
Sequence UnpackPlace(int64_t place);

// What two events of the same name and key have in common.
std::string SubjectOf(const UserEvent& event);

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
  absl::Status VisitState(
      const std::function<void(std::string_view key, std::string_view record)>& visit);

  // ---- stream ----
  // Replaces a row of the same place. Then it is the same entry: after an error, a batch can be
  // written twice.
  absl::Status AddEntry(const JournalEntry& entry);
  absl::Status EraseEntries(std::span<const JournalEntry> entries);
  // Whether a later event has the same name and key.
  absl::StatusOr<bool> IsReplaced(const JournalEntry& entry);

  // Which rows a visit gets, as SQL. ?1 is its argument.
  static constexpr char kAll[] = "1";
  static constexpr char kEvents[] = "sender IS NOT NULL OR subject IS NOT NULL";
  static constexpr char kGaps[] = "sender IS NULL AND subject IS NULL";
  // By the first half of the sender's id. Also gets the large values of all other senders.
  static constexpr char kEventsOf[] = "sender = ?1 OR (sender IS NULL AND subject IS NOT NULL)";
  // After a packed place. Leaves out events that were replaced.
  static constexpr char kLatestAfter[] =
      "place > ?1 AND (subject IS NULL OR NOT EXISTS (SELECT 1 FROM stream AS later"
      " WHERE later.subject = row.subject AND later.place > row.place))";
  // Returns rows in the order of their places, until `visit` returns false. Do not change the table
  // meanwhile.
  absl::Status Visit(const char* rows, std::optional<int64_t> argument,
                     const std::function<bool(JournalEntry entry)>& visit);

 private:
  SqliteConnection* connection_;
  const JournalClock& clock_;
  // These run for each event, so SQLite parses them only once.
  SqliteStatement put_;
  SqliteStatement add_;
  SqliteStatement erase_;
};

}  // namespace muster::store
