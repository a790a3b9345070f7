// The file events.db-pending. The input is tried as the whole file, and as the body of a batch with
// a valid size and checksum.

#include <xxhash.h>

#include <cstdint>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/check.h"
#include "src/store/journal/journal_tables.h"
#include "src/store/journal/pending_file.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/testing/temp_folder.h"

namespace muster::store {
namespace {

// The state of the journal. write_seeds.cc uses the same values.
constexpr JournalTime kNow = {1'700'000'000'000'000, TimePoint::FromMicros(5'000'000)};
constexpr PendingFile::Link kLink = {.previous = 7, .delayed = 8};
constexpr Sequence kLastStored = {3, 16};

const std::string& Folder() {
  static TempFolder folder;
  return folder.path();
}

// Reads the file, then deletes it to keep the fuzzer fast: ext4 starts a disk write when an
// existing file is overwritten.
JournalBatch Replay() {
  const PendingFile file(Folder());
  absl::StatusOr<JournalBatch> batch = file.Read(kLink.previous, kLastStored, kNow);
  MUSTER_CHECK(batch.ok());  // Damage must not prevent the start of the agent.
  file.Remove();
  for (const JournalEntry& entry : batch->entries) MUSTER_CHECK(entry.place > kLastStored);
  for (const UserEventRef& value : batch->retained) MUSTER_CHECK(value && value->is_retained());
  MUSTER_CHECK(!batch->entries.empty() || (batch->senders.empty() && batch->retained.empty()));
  return *std::move(batch);
}

JournalBatch Replay(std::string_view bytes) {
  std::ofstream file(Folder() + "/events.db" + PendingFile::kSuffix, std::ios::binary);
  MUSTER_CHECK(file << bytes << std::flush);
  return Replay();
}

std::string WithHeader(std::string_view body) {
  std::string bytes;
  for (const uint64_t word : {uint64_t{body.size()}, XXH3_64bits(body.data(), body.size())}) {
    for (int shift = 0; shift < 64; shift += 8) bytes.push_back(static_cast<char>(word >> shift));
  }
  return bytes.append(body);
}

// Returns the contents of a batch in a form that can be compared.
std::vector<std::string> Rows(const JournalBatch& batch) {
  JournalClock clock;
  clock.Begin(kNow);
  std::vector<std::string> rows;
  rows.reserve(batch.entries.size());
  for (const JournalEntry& entry : batch.entries) {
    rows.push_back(std::to_string(PackPlace(entry.place)) + " " + Encode(entry, clock));
  }
  for (const JournalSender& sender : batch.senders) rows.push_back(Encode(sender, clock));
  for (const UserEventRef& value : batch.retained) rows.push_back(Encode(*value, clock));
  return rows;
}

void CheckRoundTrip(const JournalBatch& batch) {
  if (batch.entries.empty()) return;
  MUSTER_CHECK(PendingFile(Folder()).Replace(batch, kLink, kNow).ok());
  MUSTER_CHECK(Rows(Replay()) == Rows(batch));
}

void Try(std::string_view bytes) {
  CheckRoundTrip(Replay(bytes));
  const std::string whole = WithHeader(bytes);
  const JournalBatch batch = Replay(whole);
  if (batch.entries.empty()) return;
  CheckRoundTrip(batch);

  // A partial or damaged batch adds nothing, and does not affect the batch before it.
  std::string damaged = whole;
  damaged.back() = static_cast<char>(~damaged.back());
  for (const std::string& tail : {whole.substr(0, whole.size() - 1), damaged}) {
    MUSTER_CHECK(Rows(Replay(whole + tail)) == Rows(batch));
  }
}

}  // namespace
}  // namespace muster::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::store::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
