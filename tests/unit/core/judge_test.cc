#include "src/core/judging/judge.h"

#include <cstdint>
#include <set>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/judging_harness.h"

namespace muster::core {
namespace {

using wire::PacketType;
using wire::Reason;
using wire::State;
using wire::Vote;

// The last look before a verdict takes no longer.
constexpr Duration kLastLook = Duration::Millis(250);

class JudgeTest : public testing::Test {
 protected:
  JudgeTest() { h_.silent = {kSubject}; }
  void Accuse() { h_.judge.OnSilence(h_.Unanswered(kSubject)); }

  JudgingHarness h_;
  const Duration tolerance_ = h_.turn.options.tolerance;
};

// ---- A suspicion begins ----

TEST_F(JudgeTest, TheClusterIsToldOnceAThirdOfTheObserversConfirm) {
  h_.Meet(9);
  Accuse();
  const std::vector<PartHarness::Sent> requests = h_.Packets(PacketType::kVoteRequest);
  ASSERT_EQ(requests.size(), 8u) << "all observers but ourselves";
  const wire::ViewCell cell = h_.view.table().view_cell();
  for (uint64_t n = 2; n <= 4; ++n) h_.peers.Note(h_.turn.now, IdOf(n), cell, cell);
  h_.Vote(requests[0], Vote::kVoid);
  h_.Vote(requests[1], Vote::kFor);
  EXPECT_EQ(h_.StateOf(kSubject), State::kAlive) << "2 of 9";
  h_.Vote(requests[2], Vote::kFor);
  ASSERT_EQ(h_.StateOf(kSubject), State::kSuspect) << "3 of 9";
  EXPECT_EQ(h_.stated.back().by, h_.turn.self_tag());
  EXPECT_EQ(h_.stated.back().reason, Reason::kNoAnswer);
}

TEST_F(JudgeTest, AVoteThatAnswersNoRequestDoesNotCount) {
  h_.Meet(9);
  Accuse();
  const std::vector<PartHarness::Sent> requests = h_.Packets(PacketType::kVoteRequest);
  h_.Vote(requests[0], Vote::kAgainst);
  h_.Vote(requests[1], Vote::kFor);
  h_.Vote(requests[1], Vote::kFor);
  PartHarness::Sent forged = requests[2];
  ++forged.packet.sequence;
  h_.Vote(forged, Vote::kFor);
  EXPECT_EQ(h_.StateOf(kSubject), State::kAlive);
  EXPECT_EQ(h_.Rejected(wire::Reject::kUnsolicited), 2u);
}

TEST_F(JudgeTest, TheAccusationOfOneMemberAloneIsNotToldOn) {
  h_.Meet(9);
  h_.vote_of = [](uint64_t) { return Vote::kAgainst; };
  Accuse();
  h_.Run(Duration::Seconds(60));
  EXPECT_TRUE(h_.stated.empty());
  EXPECT_GT(h_.turn.stats.suspicions, 1u) << "each is dropped, and our probes open the next";
  EXPECT_LE(h_.turn.stats.suspicions, 7u) << "one in each round of nine periods";
}

TEST_F(JudgeTest, WhereNoRelaySpeaksTheSilenceBeginsWhenTheProbeHasEnded) {
  h_.Meet(9);
  for (const uint64_t n : {1, 2}) {
    Flight flight = h_.Unanswered(n);
    flight.relays[0].nacked = n == 1;
    h_.Pass(Duration::Millis(500));
    h_.judge.OnSilence(flight);
    EXPECT_EQ(*h_.view.SilentSince(IdOf(n)), n == 1 ? flight.indirect_at : h_.turn.now);
  }
}

TEST_F(JudgeTest, TheSilenceBeginsAtTheLastAnswerToAnyVoter) {
  h_.Meet(9);
  Accuse();
  const TimePoint began = h_.turn.now;
  const std::vector<PartHarness::Sent> requests = h_.Packets(PacketType::kVoteRequest);
  h_.Pass(Duration::Millis(500));
  h_.Vote(requests[0], Vote::kFor);
  h_.Vote(requests[1], Vote::kFor, 30'000);
  EXPECT_EQ(*h_.view.SilentSince(IdOf(kSubject)), began) << "not known, and long before";
  h_.Vote(requests[2], Vote::kFor, 1);
  h_.Run(tolerance_ - kMoment);
  EXPECT_EQ(h_.StateOf(kSubject), State::kSuspect);
}

TEST_F(JudgeTest, AfterAStallOfItsHostItAccusesNobodyForAWhile) {
  h_.Meet(4);
  h_.turn.no_accusing_until = h_.turn.now + Duration::Seconds(2);
  Accuse();
  EXPECT_TRUE(h_.Packets().empty());
  EXPECT_EQ(h_.turn.stats.suspicions, 0u);
  h_.Pass(Duration::Seconds(2));
  Accuse();
  EXPECT_EQ(h_.turn.stats.suspicions, 1u);
}

TEST_F(JudgeTest, InASmallClusterOneSuspicionMakesItProbeAllOthersAtOnce) {
  h_.Meet(9);
  h_.Merge(Short(1, kFirst, State::kSuspect));
  h_.RunProber(Duration::Millis(1));
  std::set<uint64_t> probed;
  for (const PartHarness::Sent& ping : h_.Packets(PacketType::kPing)) probed.insert(ping.to);
  for (uint64_t n = 2; n <= 9; ++n) EXPECT_TRUE(probed.contains(n)) << n;
}

TEST_F(JudgeTest, ManySuspicionsMakeItProbeAllOthersAtOnce) {
  h_.Meet(40);
  for (uint64_t n = 1; n <= 3; ++n) h_.Merge(Short(n, kFirst, State::kSuspect));
  EXPECT_FALSE(h_.judge.AreManySuspected());
  h_.Merge(Short(4, kFirst, State::kSuspect));
  EXPECT_TRUE(h_.judge.AreManySuspected());
  h_.RunProber(Duration::Millis(100));
  std::set<uint64_t> probed;
  for (const PartHarness::Sent& ping : h_.Packets(PacketType::kPing)) probed.insert(ping.to);
  for (uint64_t n = 5; n <= 40; ++n) {
    EXPECT_TRUE(probed.contains(n) || !h_.rounds.Observes(IdOf(n))) << n;
  }
}

// ---- It ends ----

TEST_F(JudgeTest, ASilentMemberFailsAfterTheToleranceAndNotBefore) {
  h_.Meet(4);
  Accuse();
  h_.Run(tolerance_ - kMoment);
  EXPECT_EQ(h_.StateOf(kSubject), State::kSuspect);
  h_.Run(kMoment + kLastLook);
  ASSERT_EQ(h_.StateOf(kSubject), State::kFailed);
  EXPECT_EQ(h_.stated.back().by, h_.turn.self_tag());
  EXPECT_EQ(h_.stated.back().reason, Reason::kHostUnreachable);
}

TEST_F(JudgeTest, AMemberMayAskForMorePatience) {
  h_.Meet(4);
  wire::Update patient = Full(kSubject, kFirst + 1, State::kAlive);
  patient.attributes->tolerance_ms = static_cast<uint32_t>((tolerance_ * 2).millis());
  patient.attributes_hash = wire::AttributesHash(*patient.attributes);
  h_.Merge(patient);
  Accuse();
  h_.Run(tolerance_ * 2 - kMoment);
  EXPECT_NE(h_.StateOf(kSubject), State::kFailed);
  h_.Run(kMoment + kLastLook);
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, AnAnswerEndsASuspicionThatNobodyWasTold) {
  h_.Meet(4);
  h_.vote_of = [](uint64_t) { return Vote::kNone; };
  Accuse();
  EXPECT_NE(h_.view.SilentSince(IdOf(kSubject)), nullptr);
  h_.judge.OnAnswer(IdOf(kSubject));
  EXPECT_EQ(h_.view.SilentSince(IdOf(kSubject)), nullptr);
  EXPECT_TRUE(h_.judge.next().is_never());
  EXPECT_EQ(h_.StateOf(kSubject), State::kAlive);
}

TEST_F(JudgeTest, OnceTheClusterWasToldAnAnswerBeginsTheWaitAnew) {
  h_.Meet(4);
  Accuse();
  h_.Run(tolerance_ - kMoment);
  ASSERT_EQ(h_.StateOf(kSubject), State::kSuspect);
  h_.judge.OnAnswer(IdOf(kSubject));
  h_.Run(tolerance_ - kMoment);
  EXPECT_EQ(h_.StateOf(kSubject), State::kSuspect) << "only its own word makes it alive";
  h_.Run(kMoment + kLastLook);
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, AVoteAgainstHoldsTheVerdictBackForOneTolerance) {
  h_.Meet(9);
  bool is_reached = true;
  h_.vote_of = [&](uint64_t n) { return n == 2 && is_reached ? Vote::kAgainst : Vote::kFor; };
  Accuse();
  h_.Run(tolerance_ * 3);
  EXPECT_EQ(h_.StateOf(kSubject), State::kAlive) << "8 of 9 say that it is silent";
  is_reached = false;
  h_.Run(tolerance_ - Duration::Seconds(1));  // votes are asked for every second
  EXPECT_NE(h_.StateOf(kSubject), State::kFailed);
  h_.Run(Duration::Seconds(2));
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, WithoutAQuorumNobodyFailsHoweverLongItLasts) {
  h_.Meet(9);
  // Four of nine: enough to tell the cluster, too few for a verdict.
  h_.vote_of = [](uint64_t n) { return n <= 4 ? Vote::kFor : Vote::kAgainst; };
  Accuse();
  h_.Run(Duration::Seconds(120));
  EXPECT_EQ(h_.StateOf(kSubject), State::kSuspect);
}

TEST_F(JudgeTest, TheVerdictWaitsForVotes) {
  h_.Meet(9);
  h_.vote_of = [](uint64_t) { return Vote::kNone; };
  Accuse();
  h_.Run(tolerance_ + Duration::Seconds(1));
  EXPECT_EQ(h_.StateOf(kSubject), State::kAlive);
  EXPECT_GT(h_.turn.stats.verdicts_delayed, 0u);
  h_.vote_of = [](uint64_t) { return Vote::kFor; };
  h_.Run(tolerance_ - Duration::Millis(1100));
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, MissingVotesDelayTheVerdictForTwoTolerancesAtMost) {
  h_.Meet(9);
  h_.vote_of = [](uint64_t) { return Vote::kNone; };
  Accuse();
  h_.Run(tolerance_ * 2 - Duration::Seconds(1));
  EXPECT_EQ(h_.StateOf(kSubject), State::kAlive);
  h_.Run(Duration::Seconds(3));
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, NobodyFailsWhileOurOwnPingsGoUnanswered) {
  h_.Meet(4);
  h_.silent = {1, 2, 3, 4};  // their votes arrive all the same
  Accuse();
  h_.Run(tolerance_ * 3);
  EXPECT_EQ(h_.turn.stats.verdicts, 0u);
  EXPECT_GT(h_.turn.stats.verdicts_delayed, 0u);
  h_.silent = {kSubject};
  h_.Run(Duration::Seconds(3));
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, NobodyFailsWhileInputWaits) {
  h_.Meet(4);
  h_.turn.is_drained = false;  // the answer may be among it
  Accuse();
  h_.Run(tolerance_ * 2);
  EXPECT_EQ(h_.StateOf(kSubject), State::kSuspect);
  h_.turn.is_drained = true;
  h_.Run(Duration::Seconds(1));
  EXPECT_EQ(h_.StateOf(kSubject), State::kFailed);
}

TEST_F(JudgeTest, WithOneOtherMemberTheWaitIsTwiceAsLong) {
  h_.Meet(1);
  Accuse();
  h_.Run(tolerance_ * 2 - kMoment);
  EXPECT_NE(h_.StateOf(kSubject), State::kFailed);
  h_.Run(kMoment + kLastLook);
  ASSERT_EQ(h_.StateOf(kSubject), State::kFailed);
  EXPECT_EQ(h_.stated.back().reason, wire::Unconfirmed(Reason::kHostUnreachable));
}

TEST_F(JudgeTest, ARefusedConnectionProvesThatTheAgentIsGone) {
  h_.Meet(1);
  Accuse();
  h_.judge.OnRefusal(h_.Unanswered(kSubject));
  h_.Run(tolerance_ + kLastLook);
  ASSERT_EQ(h_.StateOf(kSubject), State::kFailed) << "without the longer wait of a lonely member";
  EXPECT_EQ(h_.stated.back().reason, Reason::kProcessGone);
}

TEST_F(JudgeTest, AStallOfOurHostIsNoSilenceOfTheSuspect) {
  constexpr Duration kStall = Duration::Seconds(30);
  h_.Meet(4);
  Accuse();
  const TimePoint began = h_.turn.now;
  h_.Run(Duration::Seconds(1));
  h_.Pass(kStall);
  h_.judge.OnStall(kStall);
  EXPECT_EQ(*h_.view.SilentSince(IdOf(kSubject)), began + kStall);
  h_.Run(tolerance_ - Duration::Seconds(1) - kMoment);
  EXPECT_EQ(h_.StateOf(kSubject), State::kSuspect);
}

TEST_F(JudgeTest, AMemberThatFailsAgainSoonAfterItsReturnIsBarred) {
  h_.Meet(4);
  Accuse();
  h_.Run(tolerance_ + kLastLook);
  ASSERT_EQ(h_.stated.back().reason, Reason::kHostUnreachable);
  h_.Merge(Full(kSubject, kFirst + 1, State::kAlive));
  Accuse();
  h_.Run(tolerance_ + kLastLook);
  ASSERT_EQ(h_.StateOf(kSubject), State::kFailed);
  EXPECT_EQ(h_.stated.back().reason, Reason::kFlapping);
  EXPECT_TRUE(h_.view.Find(IdOf(kSubject))->incarnation.is_barred());
}

TEST_F(JudgeTest, AVerdictIsExpectedShortlyBeforeTheToleranceEnds) {
  h_.Meet(4);
  EXPECT_FALSE(h_.judge.IsVerdictExpected(Duration::Seconds(1)));
  Accuse();
  EXPECT_FALSE(h_.judge.IsVerdictExpected(Duration::Seconds(1)));
  h_.Run(tolerance_ - Duration::Millis(500));
  EXPECT_TRUE(h_.judge.IsVerdictExpected(Duration::Seconds(1)));
}

// ---- The suspicions of others ----

// A member that we do not observe: no probe of our own tells of its silence.
class JudgeOfStrangersTest : public JudgeTest {
 protected:
  JudgeOfStrangersTest() {
    h_.Meet(39);
    while (h_.rounds.Observes(IdOf(subject_))) ++subject_;
    h_.silent = {subject_};
  }
  void HearSuspicion() { h_.Merge(Short(subject_, kFirst, State::kSuspect)); }
  void ExpectVerdictAfter(Duration wait) {
    h_.Run(wait - kMoment);
    EXPECT_EQ(h_.StateOf(subject_), State::kSuspect);
    // Evidence may be missing at the first look. Then two more follow.
    h_.Run(kMoment + kLastLook + Duration::Millis(500));
    EXPECT_EQ(h_.StateOf(subject_), State::kFailed);
  }
  uint64_t subject_ = 1;
};

TEST_F(JudgeOfStrangersTest, WhereTheAccuserFallsSilentOthersJudgeAfterTwoTolerances) {
  HearSuspicion();
  ExpectVerdictAfter(tolerance_ * 2);
}

TEST_F(JudgeTest, InALargeClusterABystanderPollsForFewSuspectsAtOnce) {
  h_.Meet(5001);
  for (uint64_t n = 1; n <= 200; ++n) h_.Merge(Short(n, kFirst, State::kSuspect));
  h_.Pass(tolerance_ * 2 - Suspicions::kGateLead);
  const auto count_polled = [this] {
    std::set<HostId> polled;
    for (const PartHarness::Sent& request : h_.Packets(PacketType::kVoteRequest)) {
      polled.insert(request.packet.target);
    }
    return polled.size();
  };
  h_.judge.Run();
  EXPECT_EQ(count_polled(), 1u) << "one in each call";
  for (int i = 0; i < 200; ++i) h_.judge.Run();
  EXPECT_GT(h_.judge.next(), h_.turn.now);
  EXPECT_LE(count_polled(), 20u);
}

TEST_F(JudgeOfStrangersTest, AWitnessJudgesSooner) {
  HearSuspicion();
  h_.judge.Witness(h_.Unanswered(subject_));
  ExpectVerdictAfter(tolerance_);
}

// Only the accuser had lost contact, and the member crashed a second later.
TEST_F(JudgeOfStrangersTest, AWitnessThatWasPingedDuringTheOutageWaitsForItsOwnTolerance) {
  const wire::ViewCell cell = h_.view.table().view_cell();
  h_.peers.Note(h_.turn.now, IdOf(subject_), cell, cell);
  wire::Update claim = Short(subject_, kFirst, State::kSuspect);
  claim.elapsed_ms = 1000;
  h_.Merge(claim);
  h_.judge.Witness(h_.Unanswered(subject_));
  ExpectVerdictAfter(tolerance_);
}

TEST_F(JudgeOfStrangersTest, PingsOfAMemberThatReceivesNothingDoNotDelayAWitness) {
  HearSuspicion();
  h_.judge.Witness(h_.Unanswered(subject_));
  h_.Run(Duration::Seconds(1));
  const wire::ViewCell cell = h_.view.table().view_cell();
  h_.peers.Note(h_.turn.now, IdOf(subject_), cell, cell);
  h_.judge.Witness(h_.Unanswered(subject_));
  ExpectVerdictAfter(tolerance_ - Duration::Seconds(1));
}

TEST_F(JudgeOfStrangersTest, AfterAResponseAWitnessCountsFromItsNextFailedProbe) {
  HearSuspicion();
  h_.judge.OnAnswer(IdOf(subject_));
  h_.Run(Duration::Seconds(1));
  h_.judge.Witness(h_.Unanswered(subject_));
  ExpectVerdictAfter(tolerance_);
}

TEST_F(JudgeOfStrangersTest, AVoteThatEndsAfterTheVerdictOpensNoSuspicion) {
  const Flight vote = h_.Unanswered(subject_);
  h_.Merge(Short(subject_, kFirst, State::kFailed));
  h_.judge.Witness(vote);
  EXPECT_TRUE(h_.judge.next().is_never());
  h_.judge.Check();
}

TEST_F(JudgeOfStrangersTest, AWitnessCountsNoSilenceFromBeforeTheAnnouncedOne) {
  h_.judge.Witness(h_.Unanswered(subject_));
  h_.Run(Duration::Seconds(2));
  wire::Update claim = Short(subject_, kFirst, State::kSuspect);
  claim.elapsed_ms = 100;
  h_.Merge(claim);
  ExpectVerdictAfter(tolerance_ - Duration::Millis(100));
}

TEST_F(JudgeTest, AnAnnouncedOutageDoesNotBeginBeforeTheLastResponseToThisNode) {
  h_.Meet(9);
  h_.silent.clear();
  const TimePoint asked_at = h_.turn.now;
  h_.prober.Probe(*h_.view.Find(IdOf(kSubject)), {.kind = ProbeKind::kExtra});
  h_.Run(Duration::Millis(100));
  wire::Update claim = Short(kSubject, kFirst, State::kSuspect);
  claim.elapsed_ms = 2000;
  h_.Merge(claim);
  EXPECT_GE(*h_.view.SilentSince(IdOf(kSubject)), asked_at);
}

// The member may have crashed just before the announcement, long after that response.
TEST_F(JudgeTest, AnAnnouncedOutageThatAResponseContradictsCountsFromTheAnnouncement) {
  h_.Meet(9);
  h_.silent.clear();
  h_.prober.Probe(*h_.view.Find(IdOf(kSubject)), {.kind = ProbeKind::kExtra});
  h_.Run(Duration::Millis(100));
  h_.Pass(Duration::Millis(1400));
  wire::Update claim = Short(kSubject, kFirst, State::kSuspect);
  claim.elapsed_ms = 2000;
  h_.Merge(claim);
  EXPECT_EQ(*h_.view.SilentSince(IdOf(kSubject)), h_.turn.now);
}

TEST_F(JudgeTest, AResponseBeforeTheAnnouncedOutageDoesNotDelayIt) {
  h_.Meet(9);
  h_.silent.clear();
  h_.prober.Probe(*h_.view.Find(IdOf(kSubject)), {.kind = ProbeKind::kExtra});
  h_.Run(Duration::Millis(100));
  h_.Pass(Duration::Millis(1400));
  wire::Update claim = Short(kSubject, kFirst, State::kSuspect);
  claim.elapsed_ms = 1000;
  h_.Merge(claim);
  EXPECT_EQ(*h_.view.SilentSince(IdOf(kSubject)), h_.turn.now - Duration::Seconds(1));
}

TEST_F(JudgeOfStrangersTest, AWitnessLetsGoOfASuspicionThatNobodyAnnounces) {
  h_.vote_of = [](uint64_t) {
    ADD_FAILURE() << "it asks for votes";
    return Vote::kFor;
  };
  h_.judge.Witness(h_.Unanswered(subject_));
  EXPECT_NE(h_.view.SilentSince(IdOf(subject_)), nullptr);
  h_.Run(tolerance_ * 2);
  EXPECT_EQ(h_.view.SilentSince(IdOf(subject_)), nullptr);
  EXPECT_EQ(h_.StateOf(subject_), State::kAlive);
}

}  // namespace
}  // namespace muster::core
