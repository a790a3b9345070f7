#include "src/member/address/member_file.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "absl/strings/str_replace.h"

namespace muster::member {
namespace {

constexpr int64_t kListSavedUs = 1'800'000'000'000'000;
constexpr const char* kSavedMemberLine =
    R"({"name":"n3","id":"00000000000000030000000000000004","address":"10.0.0.3:7946",)"
    R"("status":"failed","incarnation":"33554433","since":"2027-01-15T07:00:00.000Z",)"
    R"("tags":{"zone":"a"},"reason":"host unreachable","unconfirmed":true,"agent":"0.5.0"})";

TEST(MemberFileTest, ALineKeepsTheMemberAndItsAge) {
  const wire::Update member =
      ReadMemberLine(kSavedMemberLine, kListSavedUs).value_or(wire::Update());
  EXPECT_EQ(member.age_s, 3600U);
  EXPECT_EQ(member.incarnation, Incarnation::Of(2, 1));
  EXPECT_EQ(member.reason, wire::Unconfirmed(wire::Reason::kHostUnreachable));
  EXPECT_EQ(MemberLine(member, kListSavedUs), kSavedMemberLine);
}

TEST(MemberFileTest, ALineWithUnknownFieldsAndValuesIsStillRead) {
  const std::string line = absl::StrReplaceAll(
      kSavedMemberLine,
      {{R"("failed")", R"("asleep","weight":3)"}, {"host unreachable", "eclipse"}});
  EXPECT_TRUE(ReadMemberLine(line, kListSavedUs).has_value());
}

TEST(MemberFileTest, ADamagedLineIsRejected) {
  for (const char* part : {"n3", "0003", "10.0.0.3", "33554433", "}"}) {
    const std::string line = absl::StrReplaceAll(kSavedMemberLine, {{part, "?"}});
    EXPECT_FALSE(ReadMemberLine(line, kListSavedUs).has_value()) << line;
  }
}

}  // namespace
}  // namespace muster::member
