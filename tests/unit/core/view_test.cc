#include "src/core/members/view.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::State;
using Admission = View::Admission;

uint64_t InEpoch(uint64_t epoch) { return Incarnation::Of(epoch, 0).raw(); }

wire::Update Accused(wire::Update claim, uint32_t by, wire::Reason reason) {
  claim.by = by;
  claim.reason = reason;
  return claim;
}

// ---- Claims in ----

// Member 1 is alive, 2 suspect and 3 failed. All were met in epoch 1; nobody knows member 9.
class ViewAdmitTest : public ::testing::Test {
 protected:
  ViewAdmitTest() {
    h_.Meet(3);
    h_.Merge(Short(2, kFirst, State::kSuspect));
    h_.Merge(Short(3, kFirst, State::kFailed));
  }
  PartHarness h_;
};

TEST_F(ViewAdmitTest, WhatBecomesOfAClaimFollowsFromItAndWhatWeHold) {
  const uint64_t far = 1 + Options().epoch_jump_max;
  wire::Update moved = Full(1, kFirst + 1, State::kAlive);
  moved.attributes->address = PartHarness::AddressOf(9);
  const uint32_t kept_s = static_cast<uint32_t>(Options().tombstone_for.seconds());
  const struct {
    const char* what;
    wire::Update claim;
    Admission expected;
  } cases[] = {
      {"a suspicion of a live member", Short(1, kFirst, State::kSuspect), Admission::kMerge},
      {"an old claim", Short(1, kFirst - 1, State::kFailed), Admission::kMerge},
      {"a live member is called failed", Short(1, kFirst, State::kFailed), Admission::kChallenge},
      {"the same in a later life", Short(1, kFirst + 1, State::kFailed), Admission::kChallenge},
      {"a live member has left", Short(1, kFirst, State::kLeft), Admission::kMerge},
      {"a suspect has failed", Short(2, kFirst, State::kFailed), Admission::kMerge},
      {"a failed member is back", Short(3, kFirst + 1, State::kAlive), Admission::kMerge},

      {"the last epoch that is believed", Full(1, InEpoch(far), State::kAlive), Admission::kMerge},
      {"one further", Full(1, InEpoch(far + 1), State::kAlive), Admission::kEpochFar},
      {"the same of a failed one", Full(3, InEpoch(far + 1), State::kLeft), Admission::kEpochFar},
      {"the top epoch", Full(1, InEpoch(Incarnation::kEpochMax), State::kAlive),
       Admission::kEpochMax},
      {"the top epoch of a stranger", Full(9, InEpoch(Incarnation::kEpochMax), State::kAlive),
       Admission::kEpochMax},
      {"a far epoch of a stranger", Full(9, InEpoch(far), State::kAlive), Admission::kEpochFar},
      {"the same of a failed one", Full(9, InEpoch(far), State::kFailed), Admission::kEpochFar},

      {"a live member at another address", moved, Admission::kWantRecord},
      {"a stranger with its record", Full(9, kFirst, State::kAlive), Admission::kWantRecord},
      {"a stranger without it", Short(9, kFirst, State::kAlive), Admission::kWantRecord},
      {"a suspected stranger", Short(9, kFirst, State::kSuspect), Admission::kWantRecord},
      {"a failed stranger", Aged(Short(9, kFirst, State::kFailed), kept_s - 1), Admission::kMerge},
      {"one whose tombstone has expired", Aged(Short(9, kFirst, State::kFailed), kept_s),
       Admission::kIgnore},
  };
  for (const auto& each : cases) {
    EXPECT_EQ(h_.view.Admit(each.claim, h_.From(2)), each.expected) << each.what;
  }
}

TEST_F(ViewAdmitTest, AFarEpochIsBelievedInAnAnswerOfItsSubjectAlone) {
  const wire::Update claim = Full(1, InEpoch(1'000'000), State::kAlive);
  Source source = h_.From(1);
  EXPECT_EQ(h_.view.Admit(claim, source), Admission::kEpochFar) << "its address may be forged";
  source.answered = true;
  EXPECT_EQ(h_.view.Admit(claim, source), Admission::kMerge);
  source.sender = IdOf(2);
  EXPECT_EQ(h_.view.Admit(claim, source), Admission::kEpochFar) << "another member answered";
}

TEST_F(ViewAdmitTest, AStrangerIsBelievedIfAMemberAnswersForIt) {
  const wire::Update claim = Full(9, kFirst, State::kAlive);
  Source source = h_.From(1);
  source.answered = true;
  EXPECT_EQ(h_.view.Admit(claim, source), Admission::kMerge);
  EXPECT_EQ(
      h_.view.Admit(claim, h_.view.OnStream(IdOf(1), h_.AddressOf(1).WithPort(40'000), false)),
      Admission::kMerge);
  EXPECT_EQ(h_.view.Admit(claim, h_.view.OnStream(IdOf(1), h_.AddressOf(2), false)),
            Admission::kWantRecord);
}

TEST_F(ViewAdmitTest, HearsayAddsUpUntilTheMemberProvesItsEpoch) {
  const uint64_t jump = Options().epoch_jump_max;
  const auto hear = [&](uint64_t epoch) {
    const wire::Update claim = Short(1, InEpoch(epoch), State::kAlive);
    const Admission admission = h_.view.Admit(claim, h_.From(2));
    if (admission == Admission::kMerge) h_.view.Merge(claim, h_.From(2));
    return admission;
  };
  EXPECT_EQ(hear(1 + jump), Admission::kMerge);
  EXPECT_EQ(hear(2 + jump), Admission::kEpochFar);
  h_.view.ProveEpoch(IdOf(1), 1 + jump);
  EXPECT_EQ(hear(2 + jump), Admission::kMerge);
}

TEST(ViewTest, AFullTableTakesATombstoneOfAStrangerEvery10Ms) {
  Options options;
  options.tombstones_max = 2;
  PartHarness h(options);
  for (uint64_t n = 1; n <= 3; ++n) {
    const wire::Update claim = Short(n, kFirst, State::kFailed);
    ASSERT_EQ(h.view.Admit(claim, h.From(9)), Admission::kMerge);
    h.Merge(claim);
    h.view.Check();
    if (n < 3) h.Pass(Duration::Seconds(1));  // only an older one makes room
  }
  EXPECT_EQ(h.view.table().tombstone_count(), 2u);
  const wire::Update next = Short(4, kFirst, State::kFailed);
  h.Pass(Duration::Millis(10) - kMicro);
  EXPECT_EQ(h.view.Admit(next, h.From(9)), Admission::kTableFull);
  h.Pass(kMicro);
  EXPECT_EQ(h.view.Admit(next, h.From(9)), Admission::kMerge);
}

// ---- Claims out ----

TEST(ViewTest, ASuspicionIsToldWithItsAccuserAndTheSilenceSoFar) {
  PartHarness h;
  h.Meet(2);
  h.Merge(Accused(Short(1, kFirst, State::kSuspect), 77, wire::Reason::kNoAnswer));
  const MemberView& member = *h.view.Find(IdOf(1));
  EXPECT_EQ(h.view.Told(member, false).elapsed_ms, 0u) << "not known";
  h.view.NoteSilence(IdOf(1), h.turn.now);
  EXPECT_EQ(h.view.Told(member, false).elapsed_ms, 1u) << "0 would mean that it is not known";
  h.Pass(Duration::Millis(1234));
  const wire::Update told = h.view.Told(member, false);
  EXPECT_EQ(told.elapsed_ms, 1234u);
  EXPECT_EQ(told.by, 77u);
  EXPECT_EQ(told.reason, wire::Reason::kNoAnswer);
  EXPECT_FALSE(told.attributes.has_value());
  EXPECT_TRUE(h.view.Told(member, true).attributes.has_value());

  h.Merge(Short(1, kFirst + 1, State::kAlive));
  EXPECT_EQ(h.view.Told(member, false).by, 0u) << "it has refuted";
  EXPECT_EQ(h.view.Told(member, false).elapsed_ms, 0u);
}

TEST(ViewTest, AVerdictIsToldWithItsAuthorAndItsAge) {
  PartHarness h;
  h.Meet(1);
  h.Merge(Accused(Aged(Short(1, kFirst, State::kFailed), 30), 77, wire::Reason::kLossy));
  h.Merge(Accused(Short(1, kFirst, State::kFailed), 88, wire::Reason::kNoAnswer));
  h.Pass(Duration::Seconds(12));
  const wire::Update told = h.view.Told(h.view.table()[1], false);
  EXPECT_EQ(told.age_s, 42u);
  EXPECT_EQ(told.by, 77u);
  EXPECT_EQ(told.reason, wire::Reason::kLossy);
}

TEST(ViewTest, AMemberHearsWhatIsSaidOfItUnlessItIsHeldAlive) {
  PartHarness h;
  h.Meet(2);
  h.Merge(Short(1, kFirst, State::kSuspect));
  h.Merge(h.view.Own(Incarnation::FromRaw(kFirst), State::kLeaving));
  const auto is_told = [&h](uint64_t n) {
    std::string pieces;
    h.view.AppendAccusation(IdOf(n), &pieces);
    return !pieces.empty();
  };
  EXPECT_TRUE(is_told(1));
  EXPECT_FALSE(is_told(2)) << "alive";
  EXPECT_FALSE(is_told(0)) << "ourselves";
  EXPECT_FALSE(is_told(9)) << "not known";
}

// ---- Time ----

TEST(ViewTest, AMemberThatWasLeavingHasLeftAfterAWhile) {
  PartHarness h;
  h.Meet(1);
  const TimePoint due = h.turn.now + h.turn.options.leaving_for;
  h.Merge(Short(1, kFirst, State::kLeaving));
  h.Pass(Duration::Seconds(3));
  h.Merge(Short(1, kFirst + 1, State::kLeaving));  // its word again grants it no more time
  EXPECT_EQ(h.view.next(), due);
  h.Pass(due - h.turn.now - kMicro);
  h.view.Run();
  EXPECT_EQ(h.StateOf(1), State::kLeaving);
  h.Pass(kMicro);
  h.view.Run();
  EXPECT_EQ(h.StateOf(1), State::kLeft);
  ASSERT_EQ(h.stated.size(), 1u);
  EXPECT_EQ(h.stated[0].reason, wire::Reason::kLeft);
  h.view.Check();
}

TEST(ViewTest, OurOwnLeaveEndsByOurOwnWordAlone) {
  PartHarness h;
  h.Merge(h.view.Own(Incarnation::FromRaw(kFirst), State::kLeaving));
  EXPECT_TRUE(h.view.next().is_never());
}

TEST(ViewTest, ATombstoneEndsADayAfterItsVerdictWhereverItWasLearnt) {
  PartHarness h;
  h.Meet(2);
  h.Merge(Aged(Short(1, kFirst, State::kFailed), 3600));
  h.Merge(Short(2, kFirst, State::kFailed));
  EXPECT_EQ(h.view.next(), h.turn.now + Duration::Seconds(23 * 3600));
  h.Pass(Duration::Seconds(23 * 3600) - kMicro);
  h.view.Run();
  EXPECT_TRUE(h.expired.empty());
  h.Pass(kMicro);
  h.view.Run();
  EXPECT_EQ(h.expired, std::vector<HostId>{IdOf(1)});
  EXPECT_EQ(h.view.Find(IdOf(1)), nullptr);
  EXPECT_EQ(h.view.next(), h.turn.now + Duration::Seconds(3600));
  h.view.Check();
}

TEST(ViewTest, AMemberThatReturnsHasNoTombstoneToEnd) {
  PartHarness h;
  h.Meet(1);
  h.Merge(Short(1, kFirst, State::kFailed));
  h.Merge(Short(1, kFirst + 1, State::kAlive));
  EXPECT_TRUE(h.view.next().is_never());
  h.view.Check();
}

// ---- Members at random ----

// Small tables are searched as a whole, large ones are not.
TEST(ViewTest, DrawnMembersAreDistinctUpAndNeitherWeNorTheOneToAvoid) {
  for (const uint64_t last : {10, 200}) {
    PartHarness h;
    h.Meet(last);
    std::set<HostId> allowed;
    for (uint64_t n = 1; n <= last; ++n) {
      if (n % 2 == 0) h.Merge(Short(n, kFirst, n % 4 == 0 ? State::kFailed : State::kSuspect));
      if (n % 4 != 0 && n != 1) allowed.insert(IdOf(n));
    }
    std::set<HostId> seen;
    for (int round = 0; round < 300; ++round) {
      const std::vector<const MemberView*> drawn = h.view.Draw(4, IdOf(1));
      std::set<HostId> distinct;
      for (const MemberView* member : drawn) distinct.insert(member->id());
      ASSERT_EQ(distinct.size(), 4u);
      seen.insert(distinct.begin(), distinct.end());
    }
    EXPECT_EQ(seen, allowed) << "each of them may be drawn, and no other; members: " << last;
  }
}

TEST(ViewTest, TheOnlyMemberThatIsUpIsFoundAmongManyTombstones) {
  PartHarness h;
  h.Meet(300);
  for (uint64_t n = 1; n <= 300; ++n) {
    if (n != 123) h.Merge(Short(n, kFirst, State::kFailed));
  }
  ASSERT_NE(h.view.DrawOne(HostId()), nullptr);
  EXPECT_EQ(h.view.DrawOne(HostId())->id(), IdOf(123));
  EXPECT_EQ(h.view.Draw(3, HostId()).size(), 1u);
  EXPECT_EQ(h.view.DrawOne(IdOf(123)), nullptr);
}

// ---- Facts beside claims ----

TEST(ViewTest, AMemberIsAtNoAddressUntilItsAttributesAreKnown) {
  PartHarness h;
  h.Meet(1);
  h.Merge(Bare(2, kFirst, State::kFailed));
  EXPECT_TRUE(h.view.IsAt(IdOf(1), PartHarness::AddressOf(1)));
  EXPECT_FALSE(h.view.IsAt(IdOf(1), PartHarness::AddressOf(2)));
  EXPECT_FALSE(h.view.IsAt(IdOf(2), Address()));
}

TEST(ViewTest, OurHealthIsToldWhenItChanges) {
  PartHarness h;
  h.view.SetOwnHealth(0);
  EXPECT_TRUE(h.effects.empty()) << "as well as before";
  h.view.SetOwnHealth(1);
  ASSERT_EQ(h.Events(EventType::kSelfHealth).size(), 1u);
  EXPECT_EQ(h.Events(EventType::kSelfHealth)[0].value, 1u);
  EXPECT_EQ(h.view.table().self().health, 1);
  h.turn.out.Draft(wire::PacketType::kGossip);
  h.turn.out.Send(PartHarness::AddressOf(1));
  EXPECT_EQ(h.Packets()[0].packet.health, 1) << "every packet carries it";
}

// ---- Planned absences ----

wire::Update Away(uint64_t n, uint64_t incarnation, Duration length) {
  wire::Update claim = Short(n, incarnation, State::kAway);
  claim.away_ms = static_cast<uint32_t>(length.millis());
  return claim;
}

TEST(ViewAwayTest, AMemberThatIsNotBackInTimeIsSuspect) {
  PartHarness h;
  h.Meet(2);
  h.Merge(Short(1, kFirst, State::kSuspect));
  h.Merge(Away(1, kFirst + 1, Duration::Seconds(60)));
  EXPECT_EQ(h.view.others_up(), 1u);
  EXPECT_EQ(h.view.table().BackAt(IdOf(1)), h.turn.now + Duration::Seconds(60));
  h.Pass(Duration::Seconds(20));
  const MemberView& member = *h.view.Find(IdOf(1));
  EXPECT_EQ(h.view.Told(member, false).away_ms, 40'000u) << "others need no clock";
  EXPECT_EQ(h.view.next(), h.turn.now + Duration::Seconds(40) + h.turn.options.period);
  h.Pass(h.view.next() - h.turn.now - kMicro);
  h.view.Run();
  EXPECT_EQ(h.StateOf(1), State::kAway);
  h.Pass(kMicro);
  h.view.Run();
  EXPECT_EQ(h.StateOf(1), State::kSuspect);
  EXPECT_EQ(h.stated.back().reason, wire::Reason::kNotBack);
  EXPECT_TRUE(h.view.table().BackAt(IdOf(1)).is_never());
  h.view.Check();
}

TEST(ViewAwayTest, TheAbsenceEndsWithAnyLaterWord) {
  for (const State state : {State::kAlive, State::kSuspect, State::kLeaving, State::kLeft}) {
    PartHarness h;
    h.Meet(2);
    h.Merge(Away(1, kFirst + 1, Duration::Seconds(60)));
    h.Merge(Short(1, kFirst + 2, state));
    EXPECT_TRUE(h.view.table().BackAt(IdOf(1)).is_never());
    h.view.Check();
    h.Pass(Duration::Seconds(70));
    h.view.Run();
    EXPECT_EQ(h.StateOf(1), state == State::kLeaving ? State::kLeft : state);
  }
}

TEST(ViewAwayTest, AnotherLengthIsNewsToUsers) {
  PartHarness h;
  h.Meet(2);
  h.Merge(Away(1, kFirst + 1, Duration::Seconds(60)));
  const uint64_t version = h.view.table().version();
  const Change change = h.Merge(Away(1, kFirst + 2, Duration::Seconds(30 * 3600)));
  EXPECT_EQ(change.kind, Change::Kind::kAttributes);
  EXPECT_GT(h.view.table().version(), version);
  EXPECT_EQ(h.view.table().BackAt(IdOf(1)), h.turn.now + MemberTable::kAwayMax) << "a day at most";
}

}  // namespace
}  // namespace muster::core
