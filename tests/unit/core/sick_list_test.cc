#include "src/core/judging/sick_list.h"

#include <cstdint>
#include <set>

#include "gtest/gtest.h"
#include "src/core/probing/loss_history.h"
#include "src/core/probing/rounds.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::Reason;
using wire::State;
using wire::Vote;

constexpr uint8_t kSick = 4;  // the least health score of an observer that has no vote

// Members 1 to 4, and we ourselves: each observes all others.
class SickHarness : public PartHarness {
 public:
  SickHarness() { Meet(4); }
  // Half of our probes of the subject get lost, and none of those of the others.
  void LoseProbes() {
    for (int i = 0; i < LossWindow::kProbes; ++i) {
      for (uint64_t n = 2; n <= 4; ++n) losses.InTime(turn.now, IdOf(n));
      if (i % 2 == 0) {
        losses.InTime(turn.now, IdOf(kSubject));
      } else {
        losses.ByRelay(turn.now, IdOf(kSubject));
      }
    }
  }
  void Hear(uint64_t first, uint64_t last) {
    for (uint64_t n = first; n <= last; ++n) sick.OnLossyVote(IdOf(kSubject), IdOf(n));
  }
  using PartHarness::Hear;

  Rounds rounds{&turn, view};
  LossHistory losses;
  SickList sick{&turn, view, &rounds, losses, this};

 protected:
  void React(const Change& change, const wire::Update&) override {
    rounds.OnChange(change);
    sick.OnChange(change);
  }
};

TEST(SickListTest, AMemberIsBarredOnceAllItsObserversCallItLossy) {
  SickHarness h;
  h.LoseProbes();
  h.sick.Review(IdOf(kSubject));
  h.Hear(2, 3);
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive) << "member 4 may reach it well";
  h.Hear(4, 4);
  ASSERT_EQ(h.StateOf(kSubject), State::kFailed);
  EXPECT_EQ(h.stated.back().reason, Reason::kLossy);
  EXPECT_TRUE(h.stated.back().incarnation.is_barred()) << "no refutation of this run is above it";
}

TEST(SickListTest, AnObserverThatIsSickItselfIsNotAsked) {
  SickHarness h;
  h.view.NoteHealth(IdOf(4), kSick);
  h.LoseProbes();
  h.sick.Review(IdOf(kSubject));
  h.Hear(2, 3);
  EXPECT_EQ(h.StateOf(kSubject), State::kFailed);
}

TEST(SickListTest, VotesOfOthersBarNobodyThatAnswersUs) {
  SickHarness h;
  for (uint64_t n = 1; n <= 4; ++n) h.losses.InTime(h.turn.now, IdOf(n));
  h.sick.Review(IdOf(kSubject));
  h.Hear(2, 4);
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive);
}

TEST(SickListTest, AMemberThatAnswersUsAgainIsNotBarredForOurOldVote) {
  SickHarness h;
  h.LoseProbes();
  h.sick.Review(IdOf(kSubject));
  for (int i = 0; i < 3; ++i) h.losses.InTime(h.turn.now, IdOf(kSubject));
  h.Hear(2, 4);
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive);
}

TEST(SickListTest, AVoteCountsForHalfAMinute) {
  SickHarness h;
  h.LoseProbes();
  h.Hear(2, 3);
  h.Pass(Duration::Seconds(31));
  h.sick.Review(IdOf(kSubject));
  h.Hear(4, 4);
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive);
  h.Hear(2, 3);
  EXPECT_EQ(h.StateOf(kSubject), State::kFailed);
}

TEST(SickListTest, TheOtherObserversHearOurVoteEveryTenSeconds) {
  SickHarness h;
  h.LoseProbes();
  h.sick.Review(IdOf(kSubject));
  std::set<uint64_t> told;
  for (const PartHarness::Sent& sent : h.Packets()) {
    EXPECT_EQ(sent.packet.vote, Vote::kLossy);
    EXPECT_EQ(sent.packet.target, IdOf(kSubject));
    told.insert(sent.to);
  }
  EXPECT_EQ(told, (std::set<uint64_t>{2, 3, 4}));
  h.Pass(Duration::Seconds(9));
  h.sick.Review(IdOf(kSubject));
  EXPECT_TRUE(h.Packets().empty());
  h.Pass(Duration::Seconds(1));
  h.sick.Review(IdOf(kSubject));
  EXPECT_EQ(h.Packets().size(), 3u);
}

TEST(SickListTest, WeVoteNeitherWhileSickNorOnProbation) {
  SickHarness h;
  h.LoseProbes();
  h.turn.mode = Turn::Mode::kOnProbation;
  h.sick.Review(IdOf(kSubject));
  EXPECT_TRUE(h.Packets().empty());
  h.turn.mode = Turn::Mode::kMember;
  h.view.SetOwnHealth(kSick);
  h.sick.Review(IdOf(kSubject));
  EXPECT_TRUE(h.Packets().empty());
  h.view.SetOwnHealth(kSick - 1);
  h.sick.Review(IdOf(kSubject));
  EXPECT_EQ(h.Packets().size(), 3u);
}

TEST(SickListTest, AMemberThatHasJustLostAPacketIsProbedAgainSoon) {
  SickHarness h;
  HostId id;
  h.losses.ByRelay(h.turn.now, IdOf(kSubject));
  h.sick.Review(IdOf(kSubject));
  h.Pass(h.turn.options.period - Duration::Millis(1));
  EXPECT_FALSE(h.rounds.PopDoubtfulDue(&id));
  h.Pass(Duration::Millis(1));
  ASSERT_TRUE(h.rounds.PopDoubtfulDue(&id));
  EXPECT_EQ(id, IdOf(kSubject));
}

TEST(SickListTest, AMemberIsFlappingForNinetySecondsAfterItsReturn) {
  SickHarness h;
  h.Merge(Short(kSubject, kFirst, State::kFailed));
  EXPECT_FALSE(h.sick.IsFlapping(IdOf(kSubject)));
  h.Merge(Full(kSubject, kFirst + 1, State::kAlive));
  h.Pass(Duration::Seconds(89));
  EXPECT_TRUE(h.sick.IsFlapping(IdOf(kSubject)));
  h.Pass(Duration::Seconds(1));
  EXPECT_FALSE(h.sick.IsFlapping(IdOf(kSubject)));
}

TEST(SickListTest, AMemberThatWasRestartedIsNotFlapping) {
  SickHarness h;
  h.Merge(Short(kSubject, kFirst, State::kFailed));
  h.Merge(Full(kSubject, 2 * kFirst, State::kAlive));
  EXPECT_FALSE(h.sick.IsFlapping(IdOf(kSubject)));
}

}  // namespace
}  // namespace muster::core
