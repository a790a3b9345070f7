#include "src/core/self/self.h"

#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::State;

class SelfTest : public testing::Test {
 protected:
  SelfTest() { h_.Meet(3); }
  // What member 1 says of us.
  void Hear(const wire::Update& claim) { self_.OnClaim(claim, h_.From(1)); }
  // The same, as the first claim of a new call.
  void HearAfter(Duration wait, const wire::Update& claim) {
    h_.Pass(wait);
    self_.BeginCall();
    Hear(claim);
  }
  Incarnation own() const { return h_.view.table().self().incarnation; }
  wire::Update Bar() const { return Short(0, own().Barred().raw(), State::kFailed); }
  // Twice, so the host is sick. Its link is good again from this moment on.
  void LoseAllLinks() {
    for (int spell = 0; spell < 2; ++spell) {
      h_.network.OnStall(h_.turn.options.tolerance);
      h_.network.OnEcho(IdOf(1), false);
      h_.network.OnEcho(IdOf(2), false);
      Flight flight;
      flight.target = IdOf(1);
      flight.kind = ProbeKind::kLink;
      flight.sent = h_.turn.now;
      for (int ping = 0; ping < 6; ++ping) h_.network.OnAnswer(flight, AnswerPath::kDatagram);
    }
  }

  ProbingHarness h_;
  Self self_{&h_.turn, &h_.view, &h_.network, &h_.gossip, &h_.streams, &h_};
};

// ---- Refutations ----

TEST_F(SelfTest, AFalseClaimIsRefutedByAHigherIncarnation) {
  Hear(Short(0, kFirst + 7, State::kSuspect));
  ASSERT_EQ(h_.stated.size(), 1u);
  EXPECT_EQ(h_.stated[0].state, State::kAlive);
  EXPECT_EQ(h_.stated[0].incarnation.raw(), kFirst + 8);
  EXPECT_TRUE(self_.IsMisheld()) << "the sender hears it in our answer";
  EXPECT_EQ(h_.network.health(), 1) << "to be suspected is a reason to doubt ourselves";
}

TEST_F(SelfTest, ACallBringsOneRefutationAtMost) {
  Hear(Short(0, kFirst, State::kSuspect));
  Hear(Short(0, kFirst + 7, State::kSuspect));
  EXPECT_EQ(own().raw(), kFirst + 1);
  HearAfter(Duration::Zero(), Short(0, kFirst + 7, State::kSuspect));
  EXPECT_EQ(own().raw(), kFirst + 8);
}

TEST_F(SelfTest, AnOldClaimOnlyShowsThatItsSenderIsWrong) {
  Hear(Short(0, kFirst, State::kSuspect));
  HearAfter(Duration::Zero(), Short(0, kFirst, State::kFailed));
  EXPECT_TRUE(self_.IsMisheld());
  EXPECT_EQ(h_.turn.stats.refutations, 1u);
  HearAfter(Duration::Zero(), Short(0, kFirst + 1, State::kAlive));
  EXPECT_FALSE(self_.IsMisheld()) << "that is our very word";
}

TEST_F(SelfTest, AJumpToAFarEpochIsNotBelieved) {
  const uint64_t far = 1 + h_.turn.options.epoch_jump_max;
  Hear(Short(0, Incarnation::Of(far + 1, 0).raw(), State::kFailed));
  EXPECT_TRUE(h_.stated.empty());
  EXPECT_EQ(h_.Rejected(wire::Reject::kEpochJump), 1u);
  Hear(Short(0, Incarnation::Of(far, 0).raw(), State::kFailed));
  EXPECT_EQ(own(), Incarnation::Of(far + 1, 0));
  ASSERT_EQ(h_.Events(EventType::kEpochRaised).size(), 1u) << "the host stores it";
  EXPECT_EQ(h_.Events(EventType::kEpochRaised)[0].value, far + 1);
}

TEST_F(SelfTest, ClaimsForceNewEpochsFiveTimesASecondAtMost) {
  Hear(Short(0, Incarnation::Of(5, 0).raw(), State::kFailed));
  HearAfter(Duration::Millis(199), Short(0, Incarnation::Of(8, 0).raw(), State::kFailed));
  EXPECT_EQ(own().epoch(), 6u);
  HearAfter(Duration::Millis(1), Short(0, Incarnation::Of(8, 0).raw(), State::kFailed));
  EXPECT_EQ(own().epoch(), 9u);
}

TEST_F(SelfTest, AnAgentThatLeavesRefutesNothing) {
  h_.turn.mode = Turn::Mode::kLeaving;
  Hear(Short(0, kFirst, State::kSuspect));
  EXPECT_TRUE(h_.stated.empty());
  EXPECT_TRUE(self_.IsMisheld());
}

TEST_F(SelfTest, AnEvictedAgentStops) {
  Hear(Short(0, own().Evicted().raw(), State::kLeft));
  EXPECT_TRUE(h_.stated.empty());
  EXPECT_TRUE(h_.turn.is_leaving());
  ASSERT_EQ(h_.Events(EventType::kStopEvicted).size(), 1u);
  EXPECT_EQ(h_.Events(EventType::kStopEvicted)[0].detail,
            "an operator evicted this agent (force-leave --evict); restart it to rejoin");
}

TEST_F(SelfTest, APeerThatRemembersAHigherEpochRaisesOurs) {
  self_.RaiseEpochAbove(1);
  EXPECT_EQ(own().raw(), kFirst);
  self_.RaiseEpochAbove(7);
  EXPECT_EQ(own(), Incarnation::Of(8, 0));
}

TEST_F(SelfTest, NewTagsAreToldAtAHigherIncarnation) {
  EXPECT_TRUE(self_.SetTags({{"zone", "b"}, {"rack", "7"}}).ok());
  ASSERT_EQ(h_.stated.size(), 1u);
  EXPECT_EQ(own().raw(), kFirst + 1);
  EXPECT_EQ(h_.stated[0].attributes->tags, (wire::Tags{{"rack", "7"}, {"zone", "b"}}));
  EXPECT_TRUE(self_.SetTags({{"rack", "7"}, {"zone", "b"}}).ok());
  EXPECT_EQ(h_.stated.size(), 1u) << "the same tags are no news";
  h_.turn.mode = Turn::Mode::kLeaving;
  EXPECT_EQ(self_.SetTags({}).message(), "this agent is leaving");
}

TEST_F(SelfTest, NotesAboutOurNetworkAreToldOnceAndOnlyByAMember) {
  self_.SetNotes(wire::kNoUdp);
  self_.SetNotes(wire::kNoUdp);
  ASSERT_EQ(h_.stated.size(), 1u);
  EXPECT_EQ(h_.stated[0].attributes->notes, wire::kNoUdp);
  h_.turn.mode = Turn::Mode::kLeaving;
  self_.SetNotes(0);
  EXPECT_EQ(h_.stated.size(), 1u);
}

// ---- Probation ----

TEST_F(SelfTest, ABarredMemberThatIsWellReturnsAtOnceInANewEpoch) {
  HearAfter(h_.turn.options.probation_min, Bar());
  EXPECT_FALSE(self_.is_on_probation());
  EXPECT_EQ(own(), Incarnation::Of(2, 0));
  EXPECT_EQ(h_.turn.mode, Turn::Mode::kMember);
}

TEST_F(SelfTest, ABarredMemberThatIsNotWellStaysAwayUntilItIs) {
  const Duration length = h_.turn.options.probation_min;
  h_.Pass(length);
  LoseAllLinks();
  Hear(Bar());
  EXPECT_EQ(h_.turn.mode, Turn::Mode::kOnProbation);
  EXPECT_EQ(own().raw(), kFirst) << "nothing is refuted";
  h_.Pass(Duration::Seconds(10));
  LoseAllLinks();
  EXPECT_EQ(self_.next(), h_.turn.now + length) << "it counts from the last loss";
  h_.Pass(length - Duration::Millis(1));
  self_.Run();
  EXPECT_TRUE(self_.is_on_probation());
  h_.Pass(Duration::Millis(1));
  self_.Run();
  EXPECT_FALSE(self_.is_on_probation());
  EXPECT_EQ(own(), Incarnation::Of(2, 0));
}

TEST_F(SelfTest, AFalseBarLengthensNoLaterProbation) {
  Hear(Bar());
  ASSERT_FALSE(self_.is_on_probation());
  LoseAllLinks();
  Hear(Bar());
  EXPECT_EQ(self_.next(), h_.turn.now + h_.turn.options.probation_min);
}

TEST_F(SelfTest, TheNextProbationIsTwiceAsLong) {
  LoseAllLinks();
  Hear(Bar());
  h_.Pass(h_.turn.options.probation_min);
  self_.Run();
  ASSERT_FALSE(self_.is_on_probation());
  LoseAllLinks();
  Hear(Bar());
  EXPECT_EQ(self_.next(), h_.turn.now + h_.turn.options.probation_min * 2);
}

// ---- Planned absences ----

TEST_F(SelfTest, AnAbsenceIsAnnouncedWithItsLengthAndEndsInTime) {
  ASSERT_TRUE(self_.SetAway(Duration::Seconds(300)).ok());
  ASSERT_EQ(h_.stated.size(), 1u);
  EXPECT_EQ(h_.stated[0].state, State::kAway);
  EXPECT_EQ(h_.stated[0].incarnation, Incarnation::Of(2, 0)) << "no bar from before outlives it";
  EXPECT_EQ(h_.stated[0].away_ms, 300'000u);
  EXPECT_FALSE(h_.turn.MayAccuse());
  EXPECT_EQ(self_.next(), h_.turn.now + Duration::Seconds(300));
  h_.Pass(Duration::Seconds(300));
  self_.Run();
  EXPECT_EQ(h_.StateOf(0), State::kAlive);
  EXPECT_EQ(own(), Incarnation::Of(2, 1));
  EXPECT_TRUE(h_.turn.MayAccuse());
  EXPECT_TRUE(self_.next().is_never());
}

TEST_F(SelfTest, AnAbsenceCanBeChangedAndEndedEarly) {
  ASSERT_TRUE(self_.SetAway(Duration::Zero()).ok()) << "we are not away";
  EXPECT_TRUE(h_.stated.empty());
  ASSERT_TRUE(self_.SetAway(Duration::Seconds(300)).ok());
  h_.Pass(Duration::Seconds(100));
  ASSERT_TRUE(self_.SetAway(Duration::Seconds(600)).ok());
  EXPECT_EQ(h_.view.table().BackAt(IdOf(0)), h_.turn.now + Duration::Seconds(600));
  ASSERT_TRUE(self_.SetAway(Duration::Zero()).ok());
  EXPECT_EQ(h_.StateOf(0), State::kAlive);
  EXPECT_TRUE(h_.view.table().BackAt(IdOf(0)).is_never());
}

TEST_F(SelfTest, AMemberThatIsAwayRefutesOnlyThatItHasFailed) {
  ASSERT_TRUE(self_.SetAway(Duration::Seconds(300)).ok());
  Hear(Short(0, own().raw(), State::kAway));
  EXPECT_EQ(own(), Incarnation::Of(2, 0));
  h_.Pass(Duration::Seconds(100));
  Hear(Short(0, own().raw(), State::kFailed));
  EXPECT_EQ(own(), Incarnation::Of(2, 1));
  EXPECT_EQ(h_.stated.back().state, State::kAway);
  EXPECT_EQ(h_.stated.back().away_ms, 200'000u);
}

TEST_F(SelfTest, AnAbsenceLastsADayAtMost) {
  EXPECT_TRUE(self_.SetAway(MemberTable::kAwayMax).ok());
  EXPECT_EQ(Error::Of(self_.SetAway(Duration::Seconds(30 * 3600))).fact,
            "a member can be away for at most 24h");
  EXPECT_FALSE(self_.SetAway(Duration::Seconds(-1)).ok());
  h_.turn.mode = Turn::Mode::kLeaving;
  EXPECT_EQ(self_.SetAway(Duration::Seconds(1)).message(), "this agent is leaving");
}

TEST_F(SelfTest, ABarEndsTheAbsence) {
  LoseAllLinks();
  ASSERT_TRUE(self_.SetAway(Duration::Seconds(300)).ok());
  Hear(Bar());
  EXPECT_EQ(h_.turn.mode, Turn::Mode::kOnProbation);
  self_.Check();
  EXPECT_FALSE(self_.SetAway(Duration::Seconds(300)).ok()) << "the others hold us failed";
}

// ---- Another agent with our id ----

class SelfConflictTest : public SelfTest {
 protected:
  static constexpr uint64_t kOther = 9;  // its address is that of the other agent

  SelfConflictTest() { HearOfOther(); }
  // Our id, as another run at another address tells of itself.
  void HearOfOther() {
    wire::Update claim = Full(0, own().raw(), State::kAlive, 2);
    claim.attributes->address = h_.AddressOf(kOther);
    claim.attributes_hash = wire::AttributesHash(*claim.attributes);
    HearAfter(Duration::Zero(), claim);
  }
  void Answer(const HostId& id, uint64_t boot, uint64_t running_ms = 0) {
    const std::vector<StreamId> opened = h_.Streamed(Effects::StreamVerb::kOpen);
    ASSERT_EQ(opened.size(), 1u);
    wire::StreamMessage ack;
    ack.sender = id;
    ack.boot = boot;
    ack.running_ms = running_ms;
    self_.OnStreamAck(opened[0], ack);
  }
  size_t Count(EventType type) const { return h_.Events(type).size(); }
};

TEST_F(SelfConflictTest, TheOtherAgentIsAskedOnceASecondAndOneQuestionAtATime) {
  const auto is_asked = [this] { return !h_.effects.stream_actions().empty(); };
  ASSERT_TRUE(is_asked());
  EXPECT_EQ(h_.effects.stream_actions()[0].to, h_.AddressOf(kOther));
  h_.Pass(Duration::Seconds(1));
  HearOfOther();
  EXPECT_FALSE(is_asked()) << "the first question is open";
  self_.OnStreamEnded();
  HearOfOther();
  EXPECT_TRUE(is_asked());
  self_.OnStreamEnded();
  h_.Pass(Duration::Millis(999));
  HearOfOther();
  EXPECT_FALSE(is_asked());
}

TEST_F(SelfConflictTest, TheAgentThatStartedLaterStops) {
  Answer(IdOf(0), 0);
  EXPECT_EQ(Count(EventType::kConflict), 1u);
  ASSERT_EQ(Count(EventType::kStopConflict), 1u);
  EXPECT_EQ(h_.Events(EventType::kStopConflict)[0].detail,
            "host id " + IdOf(0).ToHex() +
                " also runs at 10.0.0.9:7946 and started earlier; give this agent its own data "
                "directory, and keep only the key file if the cluster has one");
}

TEST_F(SelfConflictTest, TheAgentThatStartedEarlierStays) {
  Answer(IdOf(0), 2);
  EXPECT_EQ(Count(EventType::kConflict), 1u);
  EXPECT_EQ(Count(EventType::kStopConflict), 0u);
}

TEST_F(SelfConflictTest, ACopyWhoseClockIsBehindDoesNotStopTheOriginal) {
  h_.turn.now += Duration::Seconds(60);
  Answer(IdOf(0), 0, 5'000);
  EXPECT_EQ(Count(EventType::kStopConflict), 0u);
}

TEST_F(SelfConflictTest, ACopyStopsAlsoIfItsClockIsBehind) {
  Answer(IdOf(0), 2, 60'000);
  EXPECT_EQ(Count(EventType::kStopConflict), 1u);
}

TEST_F(SelfConflictTest, AnotherIdAtThatAddressIsNoConflict) {
  Answer(IdOf(kOther), 0);
  EXPECT_EQ(Count(EventType::kConflict), 0u);
  EXPECT_EQ(Count(EventType::kStopConflict), 0u);
}

}  // namespace
}  // namespace muster::core
