#include "src/core/asking/queries.h"

#include <algorithm>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/core/asking/fragmented_payload.h"
#include "src/core/asking/open_query.h"
#include "src/core/asking/query_messages.h"
#include "src/core/asking/responder.h"
#include "src/core/guests/fields.h"
#include "src/wire/attributes.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::asking {
namespace {

using Kind = QueryReport::Kind;
using Result = QueryResult::Status;

constexpr Duration kTimeout = Duration::Seconds(5);
constexpr uint64_t kBoot = 1;  // the boot time of every member in the harness

class QueriesTest : public ::testing::Test {
 protected:
  // Views in the result are valid until the next call.
  template <typename Message>
  std::vector<Message> Sent() {
    packets_ = h_.Packets(wire::PacketType::kPart);
    std::vector<Message> messages;
    for (const PartHarness::Sent& sent : packets_) {
      Message message;
      if (Decode(h_.turn.now, sent.packet.body, &message)) messages.push_back(message);
    }
    return messages;
  }
  template <typename Message>
  bool Receive(uint64_t from, const Message& message) {
    std::string body;
    Encode(h_.turn.now, message, &body);
    const bool is_valid = queries_.OnPacket(IdOf(from), body);
    queries_.Check();
    return is_valid;
  }
  void Ask(uint64_t from, uint64_t lane, uint64_t number) {
    Receive(from, Request{{lane, number, 1}, kBoot, 5000, FragmentedPayload("version", "").head()});
  }
  void Run(Duration span) {
    const TimePoint end = h_.turn.now + span;
    while (queries_.next(TimePoint()) <= end) {
      h_.turn.now = std::max(h_.turn.now, queries_.next(TimePoint()));
      queries_.Run(1000);
      queries_.Check();
    }
    h_.turn.now = end;
  }
  std::vector<QueryReport> Reports(Kind kind) const {
    std::vector<QueryReport> reports = h_.effects.query_reports();
    std::erase_if(reports, [kind](const QueryReport& report) { return report.kind != kind; });
    return reports;
  }
  QueryResult ResultOf(uint64_t member) const {
    std::vector<QueryReport> reports = Reports(Kind::kResult);
    std::erase_if(reports, [&](const QueryReport& each) { return each.member != IdOf(member); });
    EXPECT_EQ(reports.size(), 1u) << member;
    return reports.empty() ? QueryResult() : reports[0].result;
  }
  // Queries members 1 to `last`, and returns the query's reference.
  QueryRef Begin(uint64_t last) {
    Query query{"version", "", {}, kTimeout};
    for (uint64_t n = 1; n <= last; ++n) query.members.push_back(IdOf(n));
    EXPECT_TRUE(queries_.Begin(query).ok());
    Run(Duration());
    return Sent<Request>().back().ref;
  }

  PartHarness h_;
  Streams streams_{&h_.turn};
  Queries queries_{{3, h_.turn, h_.view, streams_}};
  std::vector<PartHarness::Sent> packets_;
};

TEST(ParcelTest, ReassemblesFragmentsInAnyOrderAndIgnoresInvalidOnes) {
  std::string data;
  for (size_t i = 0; i < kQueryBytesMax; ++i) data.push_back(static_cast<char>(i % 251));
  const FragmentedPayload whole(std::string(kQueryLabelBytesMax, 'n'), data);
  FragmentedPayload copy(whole.head());
  copy.Add(1, "short");
  copy.Add(127, whole.piece(1));
  copy.Add(1000, whole.piece(1));
  for (size_t index = whole.count() - 1; index > 0; --index) {
    EXPECT_FALSE(copy.missing().empty());
    copy.Add(index, whole.piece(index));
  }
  copy.Add(1, whole.piece(2));
  EXPECT_TRUE(copy.missing().empty());
  EXPECT_EQ(copy.label(), whole.label());
  EXPECT_EQ(copy.data(), data);
}

TEST_F(QueriesTest, ReportsOneResultForEachMember) {
  h_.Meet(7);
  wire::Update old = Full(8, PartHarness::kFirst, wire::State::kAlive);
  old.attributes->agent = "0.9.0";
  old.attributes_hash = wire::AttributesHash(*old.attributes);
  h_.Merge(old);
  const QueryRef ref = Begin(9);
  EXPECT_EQ(Sent<Request>().size(), 7u);

  Receive(1, Reply{ref, 0, 0, FragmentedPayload("", "1.2").head()});
  Receive(1, Reply{ref, 0, 0, FragmentedPayload("", "again").head()});
  Receive(2, Reply{ref, 1, 3, FragmentedPayload("exit code 3", "half").head()});
  Receive(3, Progress{ref, Progress::kRunning});
  Receive(4, Progress{ref, Progress::kBusy});
  Receive(5, Progress{ref, Progress::kOtherRun});
  h_.Merge(Full(6, PartHarness::kFirst, wire::State::kFailed));
  Receive(
      7, Reply{{ref.lane, ref.number + 1, 0}, 0, 0, FragmentedPayload("", "another query").head()});
  Run(kTimeout - Duration::Millis(1));
  EXPECT_EQ(ResultOf(6).status, Result::kGone);
  EXPECT_TRUE(Reports(Kind::kEnd).empty());

  Run(Duration::Millis(1));
  EXPECT_EQ(ResultOf(1).data, "1.2");
  EXPECT_EQ(ResultOf(2).status, Result::kFailed);
  EXPECT_EQ(ResultOf(2).exit_code, 3u);
  EXPECT_EQ(ResultOf(2).detail, "exit code 3");
  EXPECT_EQ(ResultOf(2).data, "half");
  EXPECT_EQ(ResultOf(3).status, Result::kRunning);
  EXPECT_EQ(ResultOf(4).status, Result::kBusy);
  EXPECT_EQ(ResultOf(5).status, Result::kRestarted);
  EXPECT_EQ(ResultOf(7).status, Result::kSilent);
  EXPECT_EQ(ResultOf(8).status, Result::kTooOld);
  EXPECT_EQ(ResultOf(9).status, Result::kGone);
  EXPECT_EQ(Reports(Kind::kEnd).size(), 1u);
  EXPECT_TRUE(queries_.next(TimePoint()).is_never());
}

TEST_F(QueriesTest, RetransmitsToAnUnresponsiveMemberABoundedNumberOfTimes) {
  h_.Meet(1);
  Begin(1);
  Run(kTimeout);
  EXPECT_GE(Sent<Request>().size(), size_t{OpenQuery::kTriesMin});
  EXPECT_LE(Sent<Request>().size(), size_t{OpenQuery::kTriesMin + 5});
}

TEST_F(QueriesTest, AQueryToTheLocalMemberSendsNoDatagramAndEndsImmediately) {
  const std::string payload(kQueryBytesMax, 'p'), answer(kQueryBytesMax, 'a');
  ASSERT_TRUE(queries_.Begin({"echo", payload, {IdOf(0)}, kTimeout}).ok());
  EXPECT_TRUE(h_.effects.empty());
  Run(Duration());
  ASSERT_EQ(Reports(Kind::kQuery).size(), 1u);
  EXPECT_EQ(Reports(Kind::kQuery)[0].payload, payload);
  queries_.Answer(Reports(Kind::kQuery)[0].id, {.data = answer});
  Run(Duration());
  EXPECT_EQ(ResultOf(0).data, answer);
  EXPECT_EQ(Reports(Kind::kEnd).size(), 1u);
  EXPECT_TRUE(h_.effects.datagrams().empty());
  EXPECT_EQ(queries_.bytes().asking, 0u);
  EXPECT_EQ(queries_.bytes().answering, Responder::kLaneBytes);
}

TEST_F(QueriesTest, HasRoomForAnotherQueryAfterACancel) {
  h_.Meet(1);
  const Query query{"version", "", {IdOf(1)}, kTimeout};
  uint64_t last = 0;
  for (size_t i = 0; i < kQueriesMax; ++i) last = *queries_.Begin(query);
  EXPECT_TRUE(absl::IsResourceExhausted(queries_.Begin(query).status()));
  queries_.Cancel(last);
  EXPECT_TRUE(queries_.Begin(query).ok());
  Run(kTimeout);
  EXPECT_EQ(Reports(Kind::kEnd).size(), kQueriesMax);
}

TEST_F(QueriesTest, RunsADuplicatedQueryOnceAndResendsItsResponse) {
  h_.Meet(1);
  Ask(1, 7, 2);
  Ask(1, 7, 2);
  Ask(1, 7, 1);
  ASSERT_EQ(Reports(Kind::kQuery).size(), 1u);
  EXPECT_EQ(Sent<Progress>().size(), 1u);
  queries_.Answer(Reports(Kind::kQuery)[0].id, {.data = "1.2"});
  queries_.Answer(Reports(Kind::kQuery)[0].id, {.data = "other"});
  Ask(1, 7, 2);
  ASSERT_EQ(Sent<Reply>().size(), 2u);
  EXPECT_EQ(Sent<Reply>()[1].head.piece, "1.2");

  Run(kTimeout + Responder::kMemory - Duration::Millis(1));
  Ask(1, 7, 2);
  EXPECT_EQ(Reports(Kind::kQuery).size(), 1u);
  EXPECT_TRUE(Reports(Kind::kOver).empty());
  Run(Duration::Millis(1));
  EXPECT_EQ(queries_.bytes().answering, 0u);
}

TEST_F(QueriesTest, ReportsAQueryAsOverWhenItIsSupersededOrTimesOut) {
  h_.Meet(1);
  Ask(1, 7, 1);
  Ask(1, 7, 2);
  ASSERT_EQ(Reports(Kind::kOver).size(), 1u);
  EXPECT_EQ(Reports(Kind::kOver)[0].id, Reports(Kind::kQuery)[0].id);
  Run(kTimeout);
  EXPECT_EQ(Reports(Kind::kOver).size(), 2u);
  queries_.Answer(Reports(Kind::kQuery)[1].id, {.data = "late"});
  EXPECT_TRUE(Sent<Reply>().empty());
}

TEST_F(QueriesTest, RejectsAQueryAddressedToAnotherProcessOfThisMember) {
  h_.Meet(1);
  Receive(1, Request{{7, 1, 1}, kBoot + 1, 5000, FragmentedPayload("version", "").head()});
  EXPECT_TRUE(Reports(Kind::kQuery).empty());
  EXPECT_EQ(Sent<Progress>().at(0).stage, Progress::kOtherRun);
}

TEST_F(QueriesTest, RepliesBusyInsteadOfEvictingOpenQueries) {
  h_.Meet(1);
  for (uint64_t lane = 1; lane <= 200; ++lane) Ask(1, lane, 1);
  const std::vector<QueryReport> taken = Reports(Kind::kQuery);
  EXPECT_EQ(taken.size(), 126u);
  EXPECT_EQ(Sent<Progress>().back().stage, Progress::kBusy);
  for (const QueryReport& query : taken) queries_.Answer(query.id, {});
  for (uint64_t lane = 1; lane <= 200; ++lane) Ask(1, lane, 1);
  EXPECT_EQ(Reports(Kind::kQuery).size(), 200u);
}

TEST_F(QueriesTest, RefusesMessagesBeyondTheLimits) {
  h_.Meet(1);
  const std::string piece(FragmentedPayload::kPieceBytes, 'x');
  const QueryRef ref{7, 1, 1};
  EXPECT_FALSE(Receive(1, Request{ref, kBoot, 5000, {0, kQueryBytesMax + 1, piece}}));
  EXPECT_FALSE(Receive(1, Request{ref, kBoot, 5000, {kQueryLabelBytesMax + 1, 900, piece}}));
  EXPECT_FALSE(Receive(1, Request{ref, kBoot, 5000, {7, 0, "short"}}));
  EXPECT_FALSE(Receive(1, Request{ref, kBoot, 600'001, {}}));
  EXPECT_TRUE(h_.effects.query_reports().empty());
}

}  // namespace
}  // namespace muster::core::asking
