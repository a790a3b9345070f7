// The lines of members.jsonl. An accepted member must be valid on the wire, and must survive the
// next save.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/base/check.h"
#include "src/member/address/member_file.h"
#include "src/wire/attributes.h"
#include "tests/fuzz/fuzz_target.h"

namespace muster::member {
namespace {

// The Unix time at which the file was saved. MemberLine() subtracts the age of the member's state
// (up to 68 years) from it, so it is in 2096 to keep the result after 1970.
constexpr int64_t kSavedUs = 4'000'000'000'000'000;

void Try(std::string_view line) {
  const std::optional<wire::Update> member = ReadMemberLine(line, kSavedUs);
  if (!member) return;
  MUSTER_CHECK(member->id.is_whole() && member->attributes);
  MUSTER_CHECK(wire::FindFault(*member->attributes) == wire::AttributesFault::kNone);
  const std::string written = MemberLine(*member, kSavedUs);
  MUSTER_CHECK(!written.contains('\n'));
  const std::optional<wire::Update> again = ReadMemberLine(written, kSavedUs);
  MUSTER_CHECK(again && MemberLine(*again, kSavedUs) == written);
}

}  // namespace
}  // namespace muster::member

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  muster::member::Try(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
