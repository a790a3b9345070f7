#include "src/core/probing/loss_history.h"

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"

namespace muster::core {
namespace {

const HostId kSubjectId = IdOf(1);

class LossHistoryTest : public testing::Test {
 protected:
  LossHistoryTest() {
    for (uint64_t n = 2; n <= 4; ++n) losses_.InTime(At(0), IdOf(n));
  }
  void Lose(int times, const HostId& id = kSubjectId) {
    for (int i = 0; i < times; ++i) {
      losses_.NotInTime();
      losses_.ByRelay(At(1), id);
    }
  }
  LossHistory losses_;
};

TEST_F(LossHistoryTest, FourOfTenMakeAMemberLossy) {
  Lose(3);
  EXPECT_FALSE(losses_.IsLossy(kSubjectId));
  for (int i = 0; i < 6; ++i) losses_.InTime(At(1), kSubjectId);
  EXPECT_FALSE(losses_.IsLossy(kSubjectId));
  Lose(1);
  EXPECT_TRUE(losses_.IsLossy(kSubjectId)) << "4 of the last 10";
  losses_.InTime(At(1), kSubjectId);
  EXPECT_FALSE(losses_.IsLossy(kSubjectId)) << "the first has left the window";
}

TEST_F(LossHistoryTest, ThreeAnswersInARowAreNoPresentLoss) {
  Lose(5);
  for (int i = 0; i < 2; ++i) losses_.InTime(At(1), kSubjectId);
  EXPECT_TRUE(losses_.IsLossy(kSubjectId));
  losses_.InTime(At(1), kSubjectId);
  EXPECT_FALSE(losses_.IsLossy(kSubjectId)) << "though 5 of the last 8";
  Lose(1);
  EXPECT_TRUE(losses_.IsLossy(kSubjectId));
}

TEST_F(LossHistoryTest, WhereMostOthersLoseTooItIsUs) {
  Lose(8);
  EXPECT_TRUE(losses_.IsLossy(kSubjectId));
  Lose(1, IdOf(2));
  EXPECT_TRUE(losses_.IsLossy(kSubjectId)) << "two of three others are clean";
  Lose(1, IdOf(3));
  EXPECT_FALSE(losses_.IsLossy(kSubjectId));
}

TEST_F(LossHistoryTest, AloneNobodyCanTell) {
  LossHistory losses;
  for (int i = 0; i < 10; ++i) losses.ByRelay(At(1), kSubjectId);
  EXPECT_FALSE(losses.IsLossy(kSubjectId));
}

TEST_F(LossHistoryTest, ASilenceIsOneLossHoweverManyProbesFallIntoIt) {
  for (int silence = 0; silence < 3; ++silence) {
    for (int i = 0; i < 20; ++i) losses_.Silent(At(1), kSubjectId);
    losses_.Spoke(kSubjectId);
    losses_.Spoke(kSubjectId);
  }
  losses_.ByRelay(At(1), kSubjectId);
  EXPECT_TRUE(losses_.IsLossy(kSubjectId)) << "three silences and a loss";
  LossHistory one;
  one.InTime(At(0), IdOf(2));
  for (int i = 0; i < 20; ++i) one.Silent(At(1), kSubjectId);
  one.InTime(At(2), kSubjectId);
  EXPECT_FALSE(one.IsLossy(kSubjectId));
}

TEST_F(LossHistoryTest, ALateAnswerIsNotALoss) {
  for (int pause = 0; pause < 10; ++pause) {
    losses_.Silent(At(1), kSubjectId);
    losses_.Late(kSubjectId);
    losses_.InTime(At(2), kSubjectId);
  }
  losses_.InTime(At(2), kSubjectId);
  EXPECT_FALSE(losses_.IsDoubtful(kSubjectId));
}

TEST_F(LossHistoryTest, ALateAnswerForgives) {
  Lose(4);
  losses_.Forgive(kSubjectId);
  EXPECT_FALSE(losses_.IsLossy(kSubjectId));
}

TEST_F(LossHistoryTest, DoubtLastsUntilThreeAnswersInARow) {
  EXPECT_FALSE(losses_.IsDoubtful(kSubjectId));
  Lose(1);
  EXPECT_TRUE(losses_.IsDoubtful(kSubjectId));
  losses_.InTime(At(2), kSubjectId);
  losses_.InTime(At(3), kSubjectId);
  EXPECT_TRUE(losses_.IsDoubtful(kSubjectId));
  losses_.InTime(At(4), kSubjectId);
  EXPECT_FALSE(losses_.IsDoubtful(kSubjectId));
}

TEST_F(LossHistoryTest, WeAreWellWhileFewOfOurProbesGoUnanswered) {
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(losses_.NotInTime());
  EXPECT_TRUE(losses_.NotInTime()) << "4 of the last 10, whomever they went to";
  for (int i = 0; i < 6; ++i) losses_.InTime(At(2), IdOf(2));
  EXPECT_TRUE(losses_.NotInTime()) << "three old ones and a new";
  for (int i = 0; i < 9; ++i) losses_.InTime(At(4), IdOf(2));
  EXPECT_FALSE(losses_.NotInTime());
}

TEST_F(LossHistoryTest, ForgetsThoseHeardLongestAgo) {
  Lose(4);
  for (uint64_t n = 10; n < 10 + LossHistory::kMax; ++n) losses_.InTime(At(2), IdOf(n));
  EXPECT_FALSE(losses_.IsDoubtful(kSubjectId));
}

}  // namespace
}  // namespace muster::core
