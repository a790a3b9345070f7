// The rows of events.db. A row has a checksum, so damage never gets here. But a file can be written
// by somebody else: no row may be undefined behaviour, and each must be written as it was read.

#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/store/journal/journal_tables.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::store {
namespace {

constexpr JournalTime kNow = {1'700'000'000'000'000, TimePoint::FromMicros(5'000'000)};

// What is written of a row must come back when it is read and written again.
template <typename Read>
void TryRow(std::string_view bytes, const JournalClock& clock, const Read& read) {
  const std::string written = Encode(read(bytes), clock);
  MUSTER_CHECK(Encode(read(written), clock) == written);
}

void TryRows(std::string_view bytes, const JournalClock& clock) {
  TryRow(bytes, clock, [&](std::string_view row) { return DecodeEntry({3, 17}, row, clock); });
  TryRow(bytes, clock, [&](std::string_view row) { return *DecodeEvent(row, clock); });
  TryRow(bytes, clock, [&](std::string_view row) { return DecodeSender(row, clock); });
  TryRow(bytes, clock, [&](std::string_view row) { return DecodeCursor("reader", row, clock); });
}

// As numbers, places have the same order.
void TryPlaces(const Sequence& a, const Sequence& b) {
  if (a <= b) MUSTER_CHECK(PackPlace(a) <= PackPlace(b));
  if (b <= a) MUSTER_CHECK(PackPlace(b) <= PackPlace(a));
  const int64_t place = PackPlace(a);
  MUSTER_CHECK(PackPlace(UnpackPlace(place)) == place);
}

void Try(std::string_view bytes) {
  JournalClock clock;
  clock.Begin(kNow);
  TryRows(bytes, clock);
  // The same bytes as the last life sign of an earlier run.
  MUSTER_CHECK(clock.Continue(kNow, bytes) >= Duration::Zero());
  TryRows(bytes, clock);
  const UserEventRef event = DecodeEvent(bytes, clock);
  TryPlaces(event->previous, event->sequence);
}

}  // namespace
}  // namespace muster::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::store::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
