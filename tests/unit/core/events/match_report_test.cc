#include "src/core/events/match_report.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::events {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// A report omits both its sender and its receiver, so one member table can serve as both ends.
class MatchReportTest : public ::testing::Test {
 protected:
  MatchReportTest() { h_.Meet(100); }

  MatchReport ReportAll(const ReportRequest& request) const {
    return EncodeMatches(h_.view.table(), IdOf(1), request, [](const HostId&) { return true; });
  }
  std::vector<HostId> Read(const ReportRequest& request, const MatchReport& report) const {
    return DecodeMatches(h_.view.table(), IdOf(1), request, report);
  }

  PartHarness h_;
};

TEST_F(MatchReportTest, NamesOnlyTheMatchedMembers) {
  const auto is_matched = [](const HostId& id) { return id == IdOf(2) || id == IdOf(65); };
  const MatchReport report = EncodeMatches(h_.view.table(), IdOf(1), {true, 0}, is_matched);
  EXPECT_THAT(Read({true, 0}, report), ElementsAre(IdOf(2), IdOf(65)));
}

TEST_F(MatchReportTest, CoversAtMost64MembersFromTheRequestedId) {
  const ReportRequest request = {true, IdOf(10).hi};
  const std::vector<HostId> members = Read(request, ReportAll(request));
  ASSERT_THAT(members, SizeIs(64));
  EXPECT_EQ(members.front(), IdOf(10));
  EXPECT_EQ(members.back(), IdOf(73));
}

TEST_F(MatchReportTest, IsIgnoredIfTheMemberListsDiffer) {
  const MatchReport report = ReportAll({true, 0});
  h_.Merge(Full(5, kFirst, wire::State::kFailed));
  EXPECT_THAT(Read({true, 0}, report), IsEmpty());
}

TEST_F(MatchReportTest, IsIgnoredIfItRespondsToAnotherRequest) {
  EXPECT_THAT(Read({true, IdOf(10).hi}, ReportAll({true, 0})), IsEmpty());
}

}  // namespace
}  // namespace muster::core::events
