#include "src/core/shown/cut_off.h"

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"

namespace muster::core {
namespace {

using wire::State;

constexpr HostId kHeard{1, 1};
constexpr HostId kOther{2, 2};

TimePoint AtSecond(int64_t seconds) { return TimePoint::FromMicros(seconds * 1'000'000); }

TEST(CutOffTest, OthersAreShownAsSuspectAndLaterAsFailed) {
  CutOff cut_off(kTolerance);
  EXPECT_EQ(cut_off.Shown(kOther, State::kAlive), State::kAlive);
  cut_off.Begin(AtSecond(102), AtSecond(100), {});
  EXPECT_EQ(cut_off.Shown(kOther, State::kAlive), State::kSuspect);
  EXPECT_EQ(cut_off.Shown(kOther, State::kLeft), State::kLeft);
  EXPECT_EQ(cut_off.next(), AtSecond(110)) << "2.5 tolerances";
  cut_off.Run(AtSecond(110));
  EXPECT_EQ(cut_off.Shown(kOther, State::kAlive), State::kFailed);
  EXPECT_TRUE(cut_off.next().is_never());
}

TEST(CutOffTest, WhenItEndsMembersReturnAsTheyAreHeardAndTheRestAfterATolerance) {
  CutOff cut_off(kTolerance);
  cut_off.Begin(AtSecond(102), AtSecond(100), {});
  cut_off.End(AtSecond(105));
  cut_off.NoteHeard(kHeard);
  EXPECT_EQ(cut_off.Shown(kHeard, State::kAlive), State::kAlive);
  EXPECT_EQ(cut_off.Shown(kOther, State::kAlive), State::kSuspect);
  cut_off.Run(AtSecond(111));
  EXPECT_FALSE(cut_off.is_on());
  EXPECT_EQ(cut_off.Shown(kOther, State::kAlive), State::kAlive);
}

TEST(MassLossTest, CountsThoseThatAreStillFailed) {
  MassLoss losses(Duration::Seconds(4));
  losses.Note(AtSecond(100), State::kAlive, State::kFailed);
  losses.Note(AtSecond(101), State::kSuspect, State::kFailed);
  EXPECT_EQ(losses.lost(), 2u);
  losses.Note(AtSecond(105), State::kFailed, State::kAlive);
  EXPECT_EQ(losses.lost(), 1u);
}

TEST(MassLossTest, FailuresFarApartDoNotAddUp) {
  MassLoss losses(Duration::Seconds(4));
  for (int64_t i = 0; i < 9; ++i)
    losses.Note(AtSecond(100 + 20 * i), State::kAlive, State::kFailed);
  EXPECT_EQ(losses.lost(), 1u);
}

}  // namespace
}  // namespace muster::core
