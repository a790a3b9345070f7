#include "src/store/journal/journal_tables.h"

#include <xxhash.h>

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/journal.pb.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"

namespace muster::store {
namespace {

// `sender` is the first half of the sender's id, and NULL for a gap. `subject` is NULL if the event
// can neither replace another one nor be replaced. A large value is a gap with a subject, because
// older versions must not pass it on.
constexpr char kCreateStream[] =
    "CREATE TABLE stream("
    "place INTEGER PRIMARY KEY, "
    "sender INTEGER, "
    "subject BLOB, "
    "record BLOB NOT NULL, "
    "seal INTEGER NOT NULL)";
constexpr char kCreateSubjects[] =
    "CREATE INDEX stream_subject ON stream(subject, place) WHERE subject IS NOT NULL";
constexpr char kCreateState[] =
    "CREATE TABLE state("
    "key BLOB PRIMARY KEY, "
    "record BLOB NOT NULL, "
    "seal INTEGER NOT NULL)";

int64_t SealOf(uint64_t key, std::string_view record) {
  return static_cast<int64_t>(XXH3_64bits_withSeed(record.data(), record.size(), key));
}
uint64_t HashOf(std::string_view key) { return XXH3_64bits(key.data(), key.size()); }

// Readers get only the latest of several events with the same name and key.
bool CanReplace(const JournalEntry& entry) {
  return entry.event && entry.is_shown && !entry.event->key.empty();
}

absl::Status CheckSeal(const SqliteConnection& connection, uint64_t key, std::string_view record,
                       int64_t seal) {
  if (SealOf(key, record) == seal) return absl::OkStatus();
  return Error(errors::kDamaged,
               absl::StrCat(connection.path(), " is damaged: a record has an incorrect checksum"));
}

using Record = proto::JournalRecord;

// 33 million starts, and 270 billion events in one run.
constexpr int kNumberBits = 38;
constexpr uint64_t kNumberMax = (uint64_t{1} << kNumberBits) - 1;
constexpr uint64_t kEpochMax = (uint64_t{1} << (63 - kNumberBits)) - 1;

// The field `version` of a life sign.
constexpr uint64_t kNotesReaders = 1;

Record Parse(std::string_view bytes) {
  Record record;
  record.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  return record;
}

void SetSender(const HostId& sender, Record* record) {
  record->set_sender_hi(sender.hi);
  record->set_sender_lo(sender.lo);
}
void SetFirst(const Sequence& first, Record* record) {
  record->set_first_epoch(first.epoch);
  record->set_first_number(first.number);
}
void SetLast(const Sequence& last, Record* record) {
  record->set_last_epoch(last.epoch);
  record->set_last_number(last.number);
}
HostId SenderOf(const Record& record) { return {record.sender_hi(), record.sender_lo()}; }
Sequence FirstOf(const Record& record) { return {record.first_epoch(), record.first_number()}; }
Sequence LastOf(const Record& record) { return {record.last_epoch(), record.last_number()}; }

Record RecordOf(const UserEvent& event, const JournalClock& clock) {
  Record record;
  SetSender(event.sender, &record);
  SetFirst(event.previous, &record);
  SetLast(event.sequence, &record);
  record.set_clock_us(clock.ToFile(event.sent_at));
  record.set_version(event.version);
  record.set_name(event.name);
  record.set_payload(event.payload);
  // Even an empty string would be allocated.
  if (!event.key.empty()) record.set_key(event.key);
  if (!event.unread.empty()) record.set_unread(event.unread);
  return record;
}

UserEventRef EventOf(Record record, const JournalClock& clock) {
  auto event = std::make_shared<UserEvent>();
  event->sender = SenderOf(record);
  event->previous = FirstOf(record);
  event->sequence = LastOf(record);
  event->sent_at = clock.FromFile(record.clock_us());
  event->version = record.version();
  event->name = record.name();
  event->key = record.key();
  event->payload = std::move(*record.mutable_payload());
  event->unread = record.unread();
  return event;
}

}  // namespace

// ---- The clock ----

void JournalClock::Begin(const JournalTime& now) {
  offset_ = TimePoint::FromMicros(now.wall_us) - now.monotonic;
}

Duration JournalClock::Continue(const JournalTime& now, std::string_view life_sign) {
  const Record last = Parse(life_sign);
  // If the wall clock was set back meanwhile, nobody knows how long it was.
  const Duration away = std::max(
      TimePoint::FromMicros(now.wall_us) - TimePoint::FromMicros(last.wall_us()), Duration::Zero());
  offset_ = TimePoint::FromMicros(last.clock_us()) + away - now.monotonic;
  return away;
}

std::string JournalClock::LifeSign(const JournalTime& now, bool keeps_removals) const {
  Record record;
  record.set_wall_us(now.wall_us);
  record.set_clock_us(ToFile(now.monotonic));
  record.set_version(kNotesReaders);
  record.set_keeps_removals(keeps_removals);
  return record.SerializeAsString();
}

// ---- The rows ----

std::string Encode(const JournalEntry& entry, const JournalClock& clock) {
  Record record;
  const bool is_large = entry.event && entry.event->is_large();
  if (is_large) {
    SetSender(entry.sender, &record);
    SetFirst(entry.event->sequence, &record);
    SetLast(entry.event->sequence, &record);
    *record.mutable_large() = RecordOf(*entry.event, clock);
  } else if (entry.event) {
    record = RecordOf(*entry.event, clock);
  } else {
    SetSender(entry.sender, &record);
    SetFirst(entry.first, &record);
    SetLast(entry.last, &record);
  }
  record.set_kind(static_cast<uint32_t>(is_large ? JournalEntry::Kind::kGap : entry.kind));
  record.set_is_hidden(!entry.is_shown);
  record.set_sender_name(entry.sender_name);
  record.set_wall_us(entry.time_us);
  return record.SerializeAsString();
}

JournalEntry DecodeEntry(const Sequence& place, std::string_view bytes, const JournalClock& clock) {
  Record record = Parse(bytes);
  JournalEntry entry;
  entry.place = place;
  entry.kind = static_cast<JournalEntry::Kind>(record.kind());
  entry.time_us = record.wall_us();
  entry.sender = SenderOf(record);
  entry.sender_name = record.sender_name();
  entry.is_shown = !record.is_hidden();
  if (record.has_large()) {
    entry.kind = JournalEntry::Kind::kUser;
    entry.event = EventOf(std::move(*record.mutable_large()), clock);
  } else if (entry.kind == JournalEntry::Kind::kUser) {
    entry.event = EventOf(std::move(record), clock);
  } else {
    entry.first = FirstOf(record);
    entry.last = LastOf(record);
  }
  return entry;
}

std::string Encode(const UserEvent& event, const JournalClock& clock) {
  return RecordOf(event, clock).SerializeAsString();
}

UserEventRef DecodeEvent(std::string_view bytes, const JournalClock& clock) {
  return EventOf(Parse(bytes), clock);
}

std::string Encode(const JournalSender& sender, const JournalClock& clock) {
  Record record;
  SetSender(sender.sender, &record);
  SetLast(sender.last, &record);
  record.set_clock_us(clock.ToFile(sender.sent_at));
  return record.SerializeAsString();
}

JournalSender DecodeSender(std::string_view bytes, const JournalClock& clock) {
  const Record record = Parse(bytes);
  return {SenderOf(record), LastOf(record), clock.FromFile(record.clock_us())};
}

std::string Encode(const JournalCursor& cursor, const JournalClock& clock) {
  Record record;
  SetLast(cursor.after, &record);
  if (cursor.read_at) record.set_clock_us(clock.ToFile(*cursor.read_at));
  record.set_handler_match(cursor.handler_match);
  return record.SerializeAsString();
}

JournalCursor DecodeCursor(std::string_view name, std::string_view bytes,
                           const JournalClock& clock) {
  const Record record = Parse(bytes);
  JournalCursor cursor = {std::string(name), LastOf(record)};
  if (record.clock_us() != 0) cursor.read_at = clock.FromFile(record.clock_us());
  cursor.handler_match = record.handler_match();
  return cursor;
}

TimePoint TimeOf(std::string_view life_sign, const JournalClock& clock) {
  return clock.FromFile(Parse(life_sign).clock_us());
}

bool NotesReaders(std::string_view life_sign) {
  return Parse(life_sign).version() >= kNotesReaders;
}

bool KeepsRemovals(std::string_view life_sign) { return Parse(life_sign).keeps_removals(); }

std::string EncodeStamp(uint64_t stamp) {
  Record record;
  record.set_stamp(stamp);
  return record.SerializeAsString();
}

uint64_t DecodeStamp(std::string_view bytes) { return Parse(bytes).stamp(); }

// ---- Keys ----

int64_t PackPlace(const Sequence& place) {
  if (place.epoch > kEpochMax) return std::numeric_limits<int64_t>::max();
  return static_cast<int64_t>(place.epoch << kNumberBits | std::min(place.number, kNumberMax));
}

Sequence UnpackPlace(int64_t place) {
  const auto packed = static_cast<uint64_t>(place);
  return {packed >> kNumberBits, packed & kNumberMax};
}

// A name contains no blank.
std::string SubjectOf(const UserEvent& event) { return event.name + " " + event.key; }

// ---- The tables ----

const SqliteSchema& JournalTables::Schema() {
  static const SqliteSchema kSchema = {
      {{"stream", kCreateStream, "place, sender, subject, record, seal"},
       {"stream_subject", kCreateSubjects, nullptr},
       {"state", kCreateState, "key, record, seal"}}};
  return kSchema;
}

JournalTables::JournalTables(SqliteConnection* connection, const JournalClock* clock)
    : connection_(connection),
      clock_(*clock),
      // Unlike INSERT OR REPLACE, this changes the row in its place, and only one page.
      put_(connection,
           "INSERT INTO state(key, record, seal) VALUES(?1, ?2, ?3)"
           " ON CONFLICT(key) DO UPDATE SET record = excluded.record, seal = excluded.seal"),
      // For OR REPLACE, SQLite would copy each page that the statement changes, in order to undo
      // it.
      add_(connection,
           "INSERT OR IGNORE INTO stream(place, sender, subject, record, seal)"
           " VALUES(?1, ?2, ?3, ?4, ?5)"),
      erase_(connection, "DELETE FROM stream WHERE place BETWEEN ?1 AND ?2") {}

absl::Status JournalTables::Put(std::string_view key, std::string_view record) {
  put_.Reset();
  put_.BindBlob(1, key);
  put_.BindBlob(2, record);
  put_.BindInteger(3, SealOf(HashOf(key), record));
  return put_.Run();
}

absl::Status JournalTables::Erase(std::string_view key) {
  SqliteStatement erase(connection_, "DELETE FROM state WHERE key = ?1");
  erase.BindBlob(1, key);
  return erase.Run();
}

absl::Status JournalTables::VisitState(
    const std::function<void(std::string_view key, std::string_view record)>& visit) {
  SqliteStatement rows(connection_, "SELECT key, record, seal FROM state");
  while (true) {
    MUSTER_ASSIGN_OR_RETURN(const bool has_row, rows.Step());
    if (!has_row) return absl::OkStatus();
    const std::string_view key = rows.Blob(0);
    MUSTER_RETURN_IF_ERROR(CheckSeal(*connection_, HashOf(key), rows.Blob(1), rows.Integer(2)));
    visit(key, rows.Blob(1));
  }
}

absl::Status JournalTables::AddEntry(const JournalEntry& entry) {
  const int64_t place = PackPlace(entry.place);
  const std::string bytes = Encode(entry, clock_);
  const std::string subject = CanReplace(entry) ? SubjectOf(*entry.event) : "";
  add_.Reset();
  add_.BindInteger(1, place);
  if (entry.event && !entry.event->is_large()) {
    add_.BindInteger(2, static_cast<int64_t>(entry.sender.hi));
  } else {
    add_.BindNull(2);
  }
  if (subject.empty()) {
    add_.BindNull(3);
  } else {
    add_.BindBlob(3, subject);
  }
  add_.BindBlob(4, bytes);
  add_.BindInteger(5, SealOf(static_cast<uint64_t>(place), bytes));
  MUSTER_RETURN_IF_ERROR(add_.Run());
  if (sqlite3_changes(connection_->get()) > 0) return absl::OkStatus();
  MUSTER_RETURN_IF_ERROR(EraseEntries({&entry, 1}));
  add_.Reset();
  return add_.Run();
}

absl::Status JournalTables::EraseEntries(std::span<const JournalEntry> entries) {
  // One statement erases each run of consecutive places.
  for (size_t first = 0, last = 0; first < entries.size(); first = ++last) {
    while (last + 1 < entries.size() && entries[last + 1].place == entries[last].place.Next()) {
      ++last;
    }
    erase_.Reset();
    erase_.BindInteger(1, PackPlace(entries[first].place));
    erase_.BindInteger(2, PackPlace(entries[last].place));
    MUSTER_RETURN_IF_ERROR(erase_.Run());
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> JournalTables::IsReplaced(const JournalEntry& entry) {
  if (!CanReplace(entry)) return false;
  const std::string subject = SubjectOf(*entry.event);
  SqliteStatement later(connection_, "SELECT 1 FROM stream WHERE subject = ?1 AND place > ?2");
  later.BindBlob(1, subject);
  later.BindInteger(2, PackPlace(entry.place));
  return later.Step();
}

absl::Status JournalTables::Visit(const char* rows, std::optional<int64_t> argument,
                                  const std::function<bool(JournalEntry entry)>& visit) {
  const std::string sql =
      absl::StrCat("SELECT place, record, seal FROM stream AS row WHERE ", rows, " ORDER BY place");
  SqliteStatement row(connection_, sql.c_str());
  if (argument) row.BindInteger(1, *argument);
  while (true) {
    MUSTER_ASSIGN_OR_RETURN(const bool has_row, row.Step());
    if (!has_row) return absl::OkStatus();
    const int64_t place = row.Integer(0);
    MUSTER_RETURN_IF_ERROR(
        CheckSeal(*connection_, static_cast<uint64_t>(place), row.Blob(1), row.Integer(2)));
    JournalEntry entry = DecodeEntry(UnpackPlace(place), row.Blob(1), clock_);
    // A later version wrote it, and will want it back.
    if (!entry.event && entry.kind != JournalEntry::Kind::kGap) continue;
    if (!visit(std::move(entry))) return absl::OkStatus();
  }
}

}  // namespace muster::store
