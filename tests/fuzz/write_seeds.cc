// Writes the seed files that are not text, into the folders of their targets: one for each type of
// message, row or reply, and some that are wrong on purpose.
//     bazel run //tests/fuzz:write_seeds -- $PWD/tests/fuzz/corpus
// Run it again only after a change of the schema.

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "proto/presence.pb.h"
#include "src/base/check.h"
#include "src/member/queries/query_texts.h"
#include "src/member/services/service_set.h"
#include "src/store/datastore/presence_store.h"
#include "src/store/journal/journal_tables.h"
#include "src/store/journal/pending_file.h"
#include "src/wire/codec.h"
#include "tests/unit/store/sample_records.h"
#include "tests/unit/wire/sample_messages.h"

namespace muster::wire {
namespace {

using testing::kCluster;

void Write(const std::filesystem::path& folder, const std::string& name, std::string_view bytes) {
  std::filesystem::create_directories(folder);
  std::ofstream(folder / name, std::ios::binary) << bytes;
}

// The protobuf body inside the envelope. A fuzzer can change it without breaking the checksum.
std::string BodyOf(std::string_view envelope) {
  return std::string(
      envelope.substr(kHeaderBytes, envelope.size() - kHeaderBytes - kChecksumBytes));
}

std::string ManyEmptyUpdates(int count) {
  std::string body;
  for (int i = 0; i < count; ++i) body += std::string("\x7a\x00", 2);
  return body;
}

void WritePackets(const std::filesystem::path& folder) {
  Codec codec(kCluster);
  std::string datagram;
  for (const PacketType type : testing::kAllPacketTypes) {
    Packet packet = testing::SamplePacket(type);
    packet.updates = {testing::SampleUpdate(), testing::SampleFullUpdate()};
    datagram.clear();
    codec.EncodePacket(packet, "", &datagram);
    Write(folder, "body_" + std::to_string(static_cast<int>(type)), BodyOf(datagram));
  }
  Write(folder, "datagram", datagram);
  Write(folder, "updates_above_limit", ManyEmptyUpdates(65));
  Write(folder, "unknown_field", "\xaa\x38\x02hi");
  Write(folder, "group_without_end", "\x0b\x0b\x0b");
}

void WriteFrames(const std::filesystem::path& frames, const std::filesystem::path& streams) {
  Codec codec(kCluster);
  std::string stream = "\x07";
  for (const StreamType type : testing::kAllStreamTypes) {
    StreamMessage message = testing::SampleStreamMessage(type);
    std::string pieces;
    if (type == StreamType::kSyncRecords) {
      const Update update = testing::SampleFullUpdate();
      message.common = {update.attributes->address.port(), update.attributes->tolerance_ms,
                        update.attributes->agent};
      EncodeUpdate(testing::SampleUpdate(), &pieces);
      EncodeUpdate(update, &pieces, &message.common);
    }
    std::string frame;
    codec.EncodeFrame(message, pieces, &frame);
    const std::string_view body = std::string_view(frame).substr(limits::kFrameHeaderBytes);
    Write(frames, "body_" + std::to_string(static_cast<int>(type)), BodyOf(body));
    if (type == StreamType::kReceipt) Write(frames, "frame", body);
    stream += frame;
  }
  Write(frames, "updates_above_limit", ManyEmptyUpdates(2049));
  Write(streams, "frames", stream);
  Write(streams, "zero_length", std::string("\x03\x00\x00\x00\x00", 5));
  Write(streams, "length_above_limit", std::string("\xff\x00\x01\x00\x01", 5));
  Write(streams, "cut_frame", std::string("\x01\x00\x00\x00\x08part", 9));
}

void WritePresence(const std::filesystem::path& folder) {
  const std::string row = store::EncodePresence(store::fixtures::SampleRecord(1));
  Write(folder, "row", row);
  proto::PresenceEnvelope envelope;
  if (!envelope.ParseFromString(row)) return;
  Write(folder, "record", envelope.record());
  envelope.set_version(2);
  Write(folder, "row_of_version_2", envelope.SerializeAsString());
  proto::PresenceRecord record;
  if (!record.ParseFromString(envelope.record())) return;
  record.set_name("line\nbreak");
  Write(folder, "record_with_control_character", record.SerializeAsString());
}

std::string RedisText(const std::string& text) {
  return absl::StrCat("$", text.size(), "\r\n", text, "\r\n");
}

// The first byte is the size of the pieces in which the stream arrives.
void WriteRedisRows(const std::filesystem::path& folder) {
  const store::PresenceRecord record = store::fixtures::SampleRecord(1);
  const std::string row =
      absl::StrCat("*3\r\n", RedisText(store::EncodePresence(record)), RedisText("3600000"));
  Write(folder, "rows", absl::StrCat("\x40*2\r\n", row, ":3590000\r\n:0\r\n"));
  Write(folder, "row_without_end", absl::StrCat("\x40*1\r\n", row, ":-1\r\n"));
  Write(folder, "keys",
        absl::StrCat("\x40*2\r\n", RedisText("17"), "*1\r\n",
                     RedisText("muster:presence:{prod}:" + record.id.ToHex())));
}

// A cell of 8 bytes, as PostgreSQL sends a bigint.
std::string PostgresqlNumber(uint64_t number) {
  std::string cell(9, '\x08');
  for (size_t i = 8; i > 0; --i, number >>= 8) cell[i] = static_cast<char>(number);
  return cell;
}

void WritePostgresqlRows(const std::filesystem::path& folder) {
  const store::PresenceRecord record = store::fixtures::SampleRecord(1);
  const std::string bytes = store::EncodePresence(record);
  std::string row = std::string("\x05\x01\x00\x10", 4);
  row += PostgresqlNumber(record.id.hi).substr(1) + PostgresqlNumber(record.id.lo).substr(1);
  row += PostgresqlNumber(10'000'000) + PostgresqlNumber(3'590'000'000);
  row += static_cast<char>(std::min<size_t>(bytes.size(), 254));
  Write(folder, "live_row", row + bytes);
  Write(folder, "no_rows", "\x05\x01\x01\xff\xff\xff\xff");
  Write(folder, "live_count", "\x01" + PostgresqlNumber(3));
  Write(folder, "removed", "\x01\x01\x01");
}

// The file `batch` has the body of one batch, and `file` has two batches with their headers.
void WritePendingFiles(const std::filesystem::path& folder, const store::JournalBatch& batch,
                       const store::JournalTime& now) {
  constexpr size_t kBatchHeaderBytes = 16;
  constexpr store::PendingFile::Link kLink = {.previous = 7, .delayed = 8};
  std::filesystem::create_directories(folder);
  const store::PendingFile file(folder);
  const std::filesystem::path path = folder / "events.db-pending";
  MUSTER_CHECK(file.Replace(batch, kLink, now).ok());
  std::ifstream written(path, std::ios::binary);
  const std::string bytes(std::istreambuf_iterator<char>(written), {});
  Write(folder, "batch", bytes.substr(kBatchHeaderBytes));
  store::JournalBatch next = {{batch.entries.back()}, {}, {}, {}, {}};
  next.entries[0].place = next.entries[0].place.Next();
  MUSTER_CHECK(file.Append(next, kLink, now, SIZE_MAX).ok());
  std::filesystem::rename(path, folder / "file");
}

void WriteJournalRows(const std::filesystem::path& folder, const std::filesystem::path& pending) {
  const store::JournalTime now = {1'700'000'000'000'000, TimePoint::FromMicros(5'000'000)};
  store::JournalClock clock;
  clock.Begin(now);
  auto event = std::make_shared<UserEvent>();
  event->sender = {1, 2};
  event->sequence = {3, 17};
  event->previous = {3, 16};
  event->sent_at = now.monotonic;
  event->version = 9;
  event->name = "cache.drop";
  event->key = "user:7";
  event->payload = "{}";
  store::JournalEntry entry;
  entry.sender = event->sender;
  entry.sender_name = "web-1";
  entry.event = event;
  Write(folder, "entry", store::Encode(entry, clock));
  store::JournalBatch batch;
  batch.entries.emplace_back(entry).place = {3, 17};
  entry.kind = store::JournalEntry::Kind::kGap;
  entry.event = nullptr;
  entry.first = {2, 1};
  entry.last = {3, 16};
  Write(folder, "gap", store::Encode(entry, clock));
  Write(folder, "retained", store::Encode(*event, clock));
  Write(folder, "life_sign", clock.LifeSign(now));
  batch.entries.emplace_back(entry).place = {3, 18};
  batch.senders = {{event->sender, event->sequence, event->sent_at}};
  WritePendingFiles(pending, batch, now);
}

void WriteServiceSets(const std::filesystem::path& folder) {
  const TimePoint now = TimePoint::FromMicros(5'000'000);
  const member::Service db = {
      "db", 5432, model::ServiceStatus::kDown, "exit code 1", TimePoint::FromMicros(1), {}};
  const member::Service web = {"web", 8080, model::ServiceStatus::kUp, "", now, {{"env", "prod"}}};
  Write(folder, "two", member::EncodeServices({db, web}, now));
  Write(folder, "none", member::EncodeServices({}, now));
  Write(folder, "change", member::EncodeServiceChange({web}, now, {db}, now));
  Write(folder, "not_sorted", member::EncodeServices({web, db}, now));
}

}  // namespace
}  // namespace muster::wire

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: write_seeds DIR\n");
    return 2;
  }
  const std::filesystem::path corpus = argv[1];
  muster::wire::WritePackets(corpus / "decode_packet");
  muster::wire::WriteFrames(corpus / "decode_frame", corpus / "frame_reader");
  muster::wire::WritePresence(corpus / "decode_presence");
  muster::wire::WriteRedisRows(corpus / "redis_replies");
  muster::wire::WritePostgresqlRows(corpus / "postgresql_rows");
  muster::wire::WriteJournalRows(corpus / "journal_rows", corpus / "pending_file");
  muster::wire::WriteServiceSets(corpus / "service_set");
  muster::wire::Write(corpus / "inquiry_messages", "summary",
                      muster::member::EncodeSummary(
                          {muster::Duration::Seconds(90), "joining", 1, 3, 2, 1, 70'000, 80'000}));
  return 0;
}
