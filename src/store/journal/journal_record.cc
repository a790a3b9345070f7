#include "src/store/journal/journal_record.h"

#include <algorithm>
#include <limits>
#include <memory>

#include "proto/journal.pb.h"

namespace muster::store {
namespace {

using Record = proto::JournalRecord;

// 33 million starts, and 270 billion events in one run.
constexpr int kNumberBits = 38;
constexpr uint64_t kNumberMax = (uint64_t{1} << kNumberBits) - 1;
constexpr uint64_t kEpochMax = (uint64_t{1} << (63 - kNumberBits)) - 1;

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
  record.set_key(event.key);
  record.set_payload(event.payload);
  record.set_unread(event.unread);
  return record;
}

UserEventRef EventOf(const Record& record, const JournalClock& clock) {
  auto event = std::make_shared<UserEvent>();
  event->sender = SenderOf(record);
  event->previous = FirstOf(record);
  event->sequence = LastOf(record);
  event->sent_at = clock.FromFile(record.clock_us());
  event->version = record.version();
  event->name = record.name();
  event->key = record.key();
  event->payload = record.payload();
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

std::string JournalClock::LifeSign(const JournalTime& now) const {
  Record record;
  record.set_wall_us(now.wall_us);
  record.set_clock_us(ToFile(now.monotonic));
  return record.SerializeAsString();
}

// ---- The rows ----

std::string Encode(const JournalEntry& entry, const JournalClock& clock) {
  Record record;
  if (entry.event) {
    record = RecordOf(*entry.event, clock);
  } else {
    SetSender(entry.sender, &record);
    SetFirst(entry.first, &record);
    SetLast(entry.last, &record);
  }
  record.set_kind(static_cast<uint32_t>(entry.kind));
  record.set_is_hidden(!entry.is_shown);
  record.set_sender_name(entry.sender_name);
  record.set_wall_us(entry.time_us);
  return record.SerializeAsString();
}

JournalEntry DecodeEntry(const Sequence& place, std::string_view bytes, const JournalClock& clock) {
  const Record record = Parse(bytes);
  JournalEntry entry;
  entry.place = place;
  entry.kind = static_cast<JournalEntry::Kind>(record.kind());
  entry.time_us = record.wall_us();
  entry.sender = SenderOf(record);
  entry.sender_name = record.sender_name();
  entry.is_shown = !record.is_hidden();
  if (entry.kind == JournalEntry::Kind::kUser) {
    entry.event = EventOf(record, clock);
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

std::string Encode(const JournalCursor& cursor) {
  Record record;
  SetLast(cursor.after, &record);
  return record.SerializeAsString();
}

JournalCursor DecodeCursor(std::string_view name, std::string_view bytes) {
  return {std::string(name), LastOf(Parse(bytes))};
}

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

}  // namespace muster::store
