// Tests each rule of QueryChecker with input that satisfies it, and with input that violates it.

#include "src/sim/query_checker.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "src/sim/checkers.h"

namespace muster::sim {
namespace {

using core::QueryReport;

class QueryCheckerTest : public ::testing::Test {
 protected:
  static constexpr HostId kAsker = {1, 1};
  static constexpr HostId kMember = {2, 2};
  static constexpr uint64_t kBoot = 7;
  static constexpr size_t kBytes = 2'000;
  static constexpr TimePoint kNow = TimePoint::FromMicros(1'000);
  static constexpr TimePoint kUntil = TimePoint::FromMicros(9'000);
  static constexpr QueryChecker::Standing kWell = {.boot = kBoot, .true_boot = kBoot};

  QueryCheckerTest() { Begin(); }
  void Begin() {
    QueryChecker::Query query{kAsker, kUntil, kBytes};
    query.members[kMember].boot = kBoot;
    number_ = checker_.ObserveBegin(std::move(query));
  }
  QueryReport Request() const {
    return {.member = kAsker,
            .name = QueryChecker::Name(number_),
            .payload = QueryChecker::Payload(number_, kBytes)};
  }
  void Take() { checker_.ObserveTake(kNow, kMember, wire::kOwnLevel, Request()); }
  core::QueryResult Answer() {
    core::QueryResult answer = QueryChecker::Answer(number_, kMember, QueryStatus::kFailed, kBytes);
    checker_.ObserveAnswer(number_, kMember, answer);
    return answer;
  }
  void Result(core::QueryResult result, const QueryChecker::Standing& standing = kWell,
              TimePoint local = kNow) {
    checker_.ObserveResult(kNow, local, number_, {.member = kMember, .result = std::move(result)},
                           standing);
  }
  // The rules that were broken since the last call.
  std::string Broken() {
    std::string names;
    while (seen_ < checkers_.violations().size()) {
      names += RuleName(checkers_.violations()[seen_++].rule);
    }
    return names;
  }
  // Begins a new query, reports this result, and returns the broken rules.
  std::string BrokenBy(QueryStatus status, const QueryChecker::Standing& standing,
                       TimePoint local = kNow) {
    Begin();
    Result({status}, standing, local);
    return Broken();
  }

  Checkers checkers_;
  QueryChecker checker_{&checkers_};
  int number_ = 0;
  size_t seen_ = 0;
};

TEST_F(QueryCheckerTest, OnlyATargetedMemberWithQuerySupportMayRunAQueryAndOnlyOnce) {
  checker_.ObserveTake(kNow, kAsker, wire::kOwnLevel, Request());
  EXPECT_EQ(Broken(), "query-once");
  checker_.ObserveTake(kNow, kMember, wire::Level::kThird, Request());
  EXPECT_EQ(Broken(), "query-once");
  Take();
  EXPECT_EQ(Broken(), "");
  Take();
  EXPECT_EQ(Broken(), "query-once");
}

TEST_F(QueryCheckerTest, OneWrongByteIsNoticed) {
  QueryReport request = Request();
  ++request.payload.back();
  checker_.ObserveTake(kNow, kMember, wire::kOwnLevel, request);
  EXPECT_EQ(Broken(), "query-bytes");
  core::QueryResult answer = Answer();
  ++answer.data.back();
  Result(answer);
  EXPECT_EQ(Broken(), "query-bytes");
  EXPECT_EQ(BrokenBy(QueryStatus::kAnswered, kWell), "query-bytes");  // the member never responded
}

TEST_F(QueryCheckerTest, EachMemberMustHaveOneResultBeforeTheQueryEndsOnce) {
  const core::QueryResult answer = Answer();
  Result(answer);
  EXPECT_EQ(Broken(), "");
  Result(answer);
  EXPECT_EQ(Broken(), "query-end");
  checker_.ObserveEnd(kNow, number_);
  EXPECT_EQ(Broken(), "");
  checker_.ObserveEnd(kNow, number_);
  EXPECT_EQ(Broken(), "query-end");
  Begin();
  checker_.ObserveEnd(kNow, number_);
  EXPECT_EQ(Broken(), "query-end");
  Begin();
  checker_.ObserveCancel(number_);
  Result(Answer());
  EXPECT_EQ(Broken(), "query-end");
}

TEST_F(QueryCheckerTest, ATimerSetLaterThanTheQueryTimeoutOrTheLastResultIsAViolation) {
  checker_.ObserveDeadline(kNow, kNow, number_, kUntil);
  EXPECT_EQ(Broken(), "");
  checker_.ObserveDeadline(kNow, kNow, number_, kUntil + Duration::Micros(1));
  EXPECT_EQ(Broken(), "query-end");
  Result(Answer());
  checker_.ObserveDeadline(kNow, kNow, number_, kUntil);
  EXPECT_EQ(Broken(), "query-end");
}

TEST_F(QueryCheckerTest, AResultStatusMustMatchTheMembersActualState) {
  EXPECT_EQ(BrokenBy(QueryStatus::kGone, {.is_up = false}), "");
  EXPECT_EQ(BrokenBy(QueryStatus::kTooOld, {.level = wire::Level::kThird}), "");
  EXPECT_EQ(BrokenBy(QueryStatus::kRestarted, {.boot = kBoot, .true_boot = kBoot + 1}), "");
  EXPECT_EQ(BrokenBy(QueryStatus::kSilent, kWell, kUntil), "");
  for (const QueryStatus status :
       {QueryStatus::kGone, QueryStatus::kTooOld, QueryStatus::kRestarted, QueryStatus::kDropped,
        QueryStatus::kSilent}) {
    EXPECT_EQ(BrokenBy(status, kWell), "query-truth") << static_cast<int>(status);
  }
  EXPECT_EQ(BrokenBy(QueryStatus::kRunning, kWell, kUntil), "query-truth");
  EXPECT_EQ(BrokenBy(QueryStatus::kSilent, {.is_up = false}, kUntil), "query-truth");
}

}  // namespace
}  // namespace muster::sim
