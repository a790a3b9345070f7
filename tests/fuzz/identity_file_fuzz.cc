// store::DecodeIdentity. The input is used as a whole file, and as the lines before a valid
// checksum, because random bytes never have one.

#include <xxhash.h>

#include <cstdio>
#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/store/disk/identity_file.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::store {
namespace {

std::string WithChecksum(std::string_view lines) {
  char checksum[32];
  std::snprintf(checksum, sizeof checksum, "checksum %016llx\n",
                static_cast<unsigned long long>(XXH3_64bits(lines.data(), lines.size())));
  return std::string(lines) + checksum;
}

// What is read must come back when it is written and read again.
void Try(std::string_view text) {
  const absl::StatusOr<IdentityRecord> record = DecodeIdentity(text);
  if (!record.ok()) {
    MUSTER_CHECK(absl::IsDataLoss(record.status()) || absl::IsFailedPrecondition(record.status()));
    MUSTER_CHECK(!record.status().message().empty());
    return;
  }
  MUSTER_CHECK(record->id().is_whole() && record->peers.size() <= IdentityRecord::kPeersMax);
  const absl::StatusOr<IdentityRecord> again = DecodeIdentity(EncodeIdentity(*record));
  MUSTER_CHECK(again.ok() && *again == *record);
}

}  // namespace
}  // namespace muster::store

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  muster::store::Try(bytes);
  muster::store::Try(muster::store::WithChecksum(bytes));
  return 0;
}
