#include "src/core/events/pulls.h"

#include <optional>
#include <set>
#include <string>

#include "gtest/gtest.h"
#include "src/core/guests/fields.h"
#include "tests/unit/core/events/sample_events.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core::events {
namespace {

// Member 0 lacks event 2 of member 9.
class PullsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    h_.Meet(4);
    marks_.Set({IdOf(9), false, {1, 1}, At(0)});
    pulls_.Want({IdOf(9), false, {1, 2}, At(0)}, IdOf(3));
  }
  // The member that is asked next. 0: none.
  uint64_t Asked() {
    h_.Pass(std::max(pulls_.next() - h_.turn.now, Duration()));
    pulls_.Run();
    return Packets();
  }
  uint64_t Packets() {
    const auto packets = h_.Packets();
    return packets.size() == 1 ? packets[0].to : 0;
  }
  std::optional<Sequence> Refuse(uint64_t n, const Sequence& lost = {}) {
    h_.effects.Clear();
    return pulls_.OnNone(h_.From(n), {IdOf(9), lost, At(0)});
  }
  // All members refuse, one after the other.
  std::optional<Sequence> RefuseAll() {
    std::optional<Sequence> lost;
    uint64_t asked = Asked();
    for (int i = 0; i < 4; ++i, asked = Packets()) lost = Refuse(asked);
    return lost;
  }

  PartHarness h_;
  MarkTable marks_;
  History history_{64, size_t{1} << 20};
  Lanes lanes_;
  Mailer mailer_{&h_.turn, h_.view, 1};
  Roster roster_{&h_.turn, h_.view};
  Pulls pulls_{&h_.turn, h_.view, &mailer_, &roster_, {marks_, history_, lanes_}, At(-1'000'000)};
};

TEST_F(PullsTest, AsksTheHolderThenEachOtherMember) {
  uint64_t asked = Asked();
  EXPECT_EQ(asked, 3u);
  std::set<uint64_t> others;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(Refuse(asked), std::nullopt);
    asked = Packets();
    others.insert(asked);
  }
  EXPECT_EQ(others, (std::set<uint64_t>{1, 2, 4}));
}

TEST_F(PullsTest, AnEventThatMembersHadAndDroppedIsLostWhenAllSaySo) {
  uint64_t asked = Asked();
  for (int i = 0; i < 3; ++i, asked = Packets()) EXPECT_EQ(Refuse(asked, {1, 2}), std::nullopt);
  EXPECT_EQ(Refuse(asked, {1, 2}), (Sequence{1, 2}));
}

TEST_F(PullsTest, AnEventThatNobodyHadMayStillCome) {
  h_.Merge(Full(9, PartHarness::kFirst, wire::State::kLeft));
  EXPECT_EQ(RefuseAll(), std::nullopt);
  h_.Pass(Pulls::kPatience);
  EXPECT_EQ(RefuseAll(), (Sequence{1, 2}));
}

TEST_F(PullsTest, AMarkAloneMakesNoGapWhileItsSenderRuns) {
  h_.Merge(Full(9, PartHarness::kFirst, wire::State::kAlive));
  h_.Pass(Pulls::kPatience);
  EXPECT_EQ(RefuseAll(), std::nullopt);
  EXPECT_EQ(Refuse(Packets()), Sequence());
}

TEST_F(PullsTest, AForgottenSenderMayComeBackWithTheEvent) {
  h_.Pass(Pulls::kPatience);
  EXPECT_EQ(RefuseAll(), std::nullopt);
  h_.Pass(Pulls::kPatienceWithFailed);
  EXPECT_EQ(RefuseAll(), (Sequence{1, 2}));
}

TEST_F(PullsTest, TheRefusalOfAMemberThatHasLeftDoesNotStandForAnother) {
  const uint64_t first = Asked();
  EXPECT_EQ(Refuse(first, {1, 2}), std::nullopt);
  uint64_t asked = Packets();
  h_.Merge(Full(first, PartHarness::kFirst, wire::State::kLeft));
  for (int i = 0; i < 2; ++i, asked = Packets()) EXPECT_EQ(Refuse(asked, {1, 2}), std::nullopt);
  EXPECT_EQ(Refuse(asked, {1, 2}), (Sequence{1, 2}));
}

TEST_F(PullsTest, AFailedMemberMayComeBackWithTheEvent) {
  h_.Merge(Full(9, PartHarness::kFirst, wire::State::kLeft));
  h_.Merge(Full(5, PartHarness::kFirst, wire::State::kFailed));
  h_.Pass(Pulls::kPatience);
  EXPECT_EQ(RefuseAll(), std::nullopt);
  h_.Pass(Pulls::kPatienceWithFailed);
  EXPECT_EQ(RefuseAll(), (Sequence{1, 2}));
}

TEST_F(PullsTest, AMemberThatIsAwayMayComeBackWithTheEvent) {
  h_.Merge(Full(9, PartHarness::kFirst, wire::State::kLeft));
  h_.Merge(Full(5, PartHarness::kFirst, wire::State::kAway));
  h_.Pass(Pulls::kPatience);
  EXPECT_EQ(RefuseAll(), std::nullopt);
}

TEST_F(PullsTest, EndsWhenTheEventIsThere) {
  EXPECT_EQ(Asked(), 3u);
  marks_.Set({IdOf(9), false, {1, 2}, At(0)});
  pulls_.OnProgress(IdOf(9), {1, 2});
  EXPECT_TRUE(pulls_.next().is_never());
}

TEST_F(PullsTest, AsksForTheNextEventAsSoonAsALongOneIsThere) {
  pulls_.Want({IdOf(9), false, {1, 50}, At(0)}, IdOf(3));
  ASSERT_EQ(Asked(), 3u);
  for (uint64_t number = 2; number < 50; ++number) {
    const UserEventRef event = Shared(MakeEvent(9, number, 0, std::string(kFragmentBytes, 'x')));
    history_.Add(event);
    marks_.Set({IdOf(9), false, event->sequence, At(0)});
    pulls_.OnProgress(IdOf(9), event->sequence);
    ASSERT_EQ(pulls_.next(), h_.turn.now) << number;
    ASSERT_EQ(Asked(), 3u);
  }
}

// Older members answer with the value that they have, even if it is not newer.
TEST_F(PullsTest, GivesUpAValueThatNobodyAnswersWith) {
  pulls_.OnProgress(IdOf(9), {1, 2});
  marks_.Set({IdOf(8), true, {1, 1}, At(0)});
  pulls_.Want({IdOf(8), true, {2, 1}, At(0)}, IdOf(3));
  std::set<uint64_t> asked;
  for (int i = 0; i < 100 && !pulls_.next().is_never(); ++i) {
    asked.insert(Asked());
    pulls_.OnProgress(IdOf(8), {1, 1});
  }
  EXPECT_TRUE(pulls_.next().is_never());
  EXPECT_EQ(asked, (std::set<uint64_t>{0, 1, 2, 3, 4}));
}

TEST_F(PullsTest, GoesOnIfTheLastMemberToAskFails) {
  uint64_t asked = Asked();
  for (int i = 0; i < 3; ++i, asked = Packets()) (void)Refuse(asked, {1, 2});
  h_.Merge(Full(asked, PartHarness::kFirst, wire::State::kFailed));
  EXPECT_EQ(Asked(), 0u);
  asked = Asked();
  for (int i = 0; i < 2; ++i, asked = Packets()) (void)Refuse(asked, {1, 2});
  EXPECT_EQ(Refuse(asked, {1, 2}), (Sequence{1, 2}));
}

}  // namespace
}  // namespace muster::core::events
