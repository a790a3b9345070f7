#include <vector>

#include "gtest/gtest.h"
#include "src/core/events/outgoing.h"
#include "tests/unit/core/events/sample_events.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::events {
namespace {

constexpr Duration kWait = Duration::Millis(40);

class ReceiptsTest : public ::testing::Test {
 protected:
  // The members that are asked now.
  std::vector<HostId> Asked() {
    std::vector<HostId> asked;
    while (const auto question = receipts_.Take()) {
      receipts_.OnAsked(question->request, question->member);
      asked.push_back(question->member);
    }
    return asked;
  }
  void Confirm(uint64_t request, const HostId& member) {
    receipts_.OnAnswer(request, member, /*has_it=*/true, h_.turn.now);
  }
  // Sends five events, and asks for their receipts.
  std::vector<uint64_t> AskForFive() {
    std::vector<uint64_t> requests;
    for (uint64_t number = 1; number <= 5; ++number) {
      requests.push_back(
          receipts_.Begin(Shared(MakeEvent(0, number)), others_, 4, Duration::Seconds(5)));
      receipts_.Left({1, number}, kWait);
    }
    h_.Pass(kWait);
    EXPECT_EQ(Asked().size(), 15u);
    return requests;
  }
  const std::vector<EventReport>& reports() const { return h_.effects.event_reports(); }

  PartHarness h_;
  Streams streams_{&h_.turn};
  Receipts receipts_{{1, h_.turn, h_.view, streams_}};
  const std::vector<HostId> others_ = {IdOf(1), IdOf(2), IdOf(3)};
};

TEST_F(ReceiptsTest, AsksThoseThatHaveNotConfirmed) {
  const uint64_t request =
      receipts_.Begin(Shared(MakeEvent(0, 1)), others_, 4, Duration::Seconds(5));
  EXPECT_EQ(Asked(), std::vector<HostId>{}) << "the event has not left";
  receipts_.Left({1, 1}, kWait);
  h_.Pass(kWait);
  EXPECT_EQ(Asked(), others_);
  Confirm(request, IdOf(2));
  Confirm(request, IdOf(2));
  Confirm(request, IdOf(9));
  h_.Pass(kWait);
  EXPECT_EQ(Asked(), (std::vector<HostId>{IdOf(1), IdOf(3)}));
  Confirm(request, IdOf(1));
  EXPECT_TRUE(reports().empty());
  Confirm(request, IdOf(3));
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].expected, 4u);
  EXPECT_TRUE(reports()[0].missing.empty());
  EXPECT_TRUE(receipts_.next().is_never());
}

TEST_F(ReceiptsTest, NamesTheMissingWhenTheTimeIsUp) {
  const uint64_t request =
      receipts_.Begin(Shared(MakeEvent(0, 1)), others_, 9, Duration::Seconds(5));
  receipts_.Left({1, 1}, kWait);
  Confirm(request, IdOf(2));
  h_.Pass(Duration::Seconds(5));
  receipts_.Run();
  ASSERT_EQ(reports().size(), 1u);
  EXPECT_EQ(reports()[0].missing, (std::vector<HostId>{IdOf(1), IdOf(3)}));
}

TEST_F(ReceiptsTest, RepeatsOnlyTheTwoOldestQuestionsToEachMember) {
  const std::vector<uint64_t> requests = AskForFive();
  EXPECT_TRUE(receipts_.MayRepeat(requests[1], IdOf(1)));
  EXPECT_FALSE(receipts_.MayRepeat(requests[2], IdOf(1)));
  Confirm(requests[0], IdOf(1));
  EXPECT_TRUE(receipts_.MayRepeat(requests[2], IdOf(1)));
  EXPECT_FALSE(receipts_.MayRepeat(requests[3], IdOf(1)));
  EXPECT_FALSE(receipts_.MayRepeat(requests[2], IdOf(2)));
}

TEST_F(ReceiptsTest, RepeatsAllQuestionsAfterAResponseToARepetition) {
  const std::vector<uint64_t> requests = AskForFive();
  h_.Pass(kWait);
  Confirm(requests[0], IdOf(1));
  EXPECT_TRUE(receipts_.MayRepeat(requests[4], IdOf(1)));
}

TEST_F(ReceiptsTest, AResponsePermitsOnlyOneRepetition) {
  const std::vector<uint64_t> requests = AskForFive();
  h_.Pass(kWait);
  const TimePoint repeated_at = h_.turn.now;
  Confirm(requests[0], IdOf(1));
  h_.Pass(kWait);
  Asked();
  EXPECT_FALSE(receipts_.MayRepeat(requests[4], IdOf(1)));
  receipts_.OnAnswer(requests[1], IdOf(1), /*has_it=*/true, repeated_at);
  EXPECT_FALSE(receipts_.MayRepeat(requests[4], IdOf(1))) << "that question was sent earlier";
}

TEST_F(ReceiptsTest, RepeatsTheOldestQuestionsOnlyTwicePerRoundTrip) {
  const std::vector<uint64_t> requests = AskForFive();
  const TimePoint asked_at = h_.turn.now;
  h_.Pass(Duration::Millis(400));
  receipts_.OnAsked(requests[1], IdOf(1));
  receipts_.OnAnswer(requests[0], IdOf(1), /*has_it=*/true, asked_at);
  h_.Pass(Duration::Millis(199));
  EXPECT_FALSE(receipts_.MayRepeat(requests[1], IdOf(1)));
  h_.Pass(Duration::Millis(1));
  EXPECT_TRUE(receipts_.MayRepeat(requests[1], IdOf(1)));
}

TEST_F(ReceiptsTest, KeepsTheLastRoundTripOfEachMember) {
  const std::vector<uint64_t> requests = AskForFive();
  const TimePoint asked_at = h_.turn.now;
  h_.Pass(kWait * 2);
  receipts_.OnAsked(requests[4], IdOf(1));
  EXPECT_EQ(receipts_.LastRoundTrip(requests[4], IdOf(1)), Duration());
  receipts_.OnAnswer(requests[0], IdOf(1), /*has_it=*/true, asked_at);
  EXPECT_EQ(receipts_.LastRoundTrip(requests[4], IdOf(1)), kWait * 2);
  receipts_.OnAnswer(requests[1], IdOf(1), /*has_it=*/true, asked_at + kWait);
  EXPECT_EQ(receipts_.LastRoundTrip(requests[4], IdOf(1)), kWait);
  EXPECT_FALSE(receipts_.MayRepeat(requests[4], IdOf(1)));
  EXPECT_EQ(receipts_.LastRoundTrip(requests[4], IdOf(2)), Duration());
}

TEST_F(ReceiptsTest, AnOverdueQuestionIsRepeatedAsSoonAsTheMemberResponds) {
  const std::vector<uint64_t> requests = AskForFive();
  h_.Pass(kWait);
  while (receipts_.Take()) continue;  // none of them is sent
  ASSERT_GT(receipts_.ask_at(), h_.turn.now);
  Confirm(requests[0], IdOf(1));
  EXPECT_EQ(receipts_.ask_at(), h_.turn.now);
}

TEST_F(ReceiptsTest, AMemberThatWasBehindIsAskedAgainAtItsNextReceipt) {
  const std::vector<uint64_t> requests = AskForFive();
  receipts_.OnAnswer(requests[1], IdOf(1), /*has_it=*/false, h_.turn.now);
  Confirm(requests[0], IdOf(2));
  EXPECT_EQ(Asked(), std::vector<HostId>{});
  Confirm(requests[0], IdOf(1));
  EXPECT_EQ(Asked(), others_);
  Confirm(requests[2], IdOf(1));
  EXPECT_EQ(Asked(), std::vector<HostId>{});
}

TEST_F(ReceiptsTest, EventsThatAMemberStillLacksHoldBackNoQuestion) {
  const std::vector<uint64_t> requests = AskForFive();
  receipts_.OnAnswer(requests[2], IdOf(1), /*has_it=*/false, h_.turn.now);
  EXPECT_TRUE(receipts_.MayRepeat(requests[4], IdOf(1)));
  h_.Pass(Duration::Seconds(5));
  receipts_.Run();
  EXPECT_EQ(reports().at(2).missing, others_);
}

}  // namespace
}  // namespace muster::core::events
