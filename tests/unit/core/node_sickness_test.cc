// Lossy and flapping members, and what such a member does itself.

#include <cstdint>
#include <utility>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

using wire::PacketType;
using wire::Reason;
using wire::State;
using wire::Vote;

// The subject answers no direct ping, and every one that goes through a relay.
void LoseDirectPings(NodeHarness& h, Duration span) {
  h.Run(span, [&] {
    for (const auto& [to, packet] : h.Sent()) {
      if (packet.type == PacketType::kPing && to != kSubject) h.Ack(to, packet.sequence);
      if (packet.type != PacketType::kPingRequest) continue;
      wire::Packet ack;
      ack.type = PacketType::kAck;
      ack.answers = packet.sequence;
      ack.target = packet.target;
      h.Receive(to, std::move(ack));
    }
  });
}

void VoteLossy(NodeHarness& h, uint64_t first, uint64_t last, uint8_t health = 0) {
  for (uint64_t n = first; n <= last; ++n) {
    wire::Packet vote;
    vote.type = PacketType::kVote;
    vote.target = IdOf(kSubject);
    vote.vote = Vote::kLossy;
    vote.health = health;
    h.Receive(n, std::move(vote));
  }
}

TEST(NodeSicknessTest, AllItsObserversBarALossyMember) {
  NodeHarness h;
  h.Meet(9);
  LoseDirectPings(h, Duration::Seconds(25));
  VoteLossy(h, 2, 8);
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive) << "one of the nine may reach it well";
  VoteLossy(h, 9, 9);
  ASSERT_EQ(h.StateOf(kSubject), State::kFailed);
  EXPECT_EQ(h.node().member(IdOf(kSubject))->reason, Reason::kLossy);
  // What the member can say within its run does not bring it back; a new run does.
  h.Gossip(kSubject, {Short(kSubject, kFirst + 1000, State::kAlive)});
  EXPECT_EQ(h.StateOf(kSubject), State::kFailed);
  h.Gossip(kSubject, {Full(kSubject, 2 * kFirst, State::kAlive)});
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive);
}

TEST(NodeSicknessTest, SickObserversNeitherBarNorHoldABarBack) {
  constexpr uint8_t kSick = 4;
  NodeHarness h;
  h.Meet(9);
  LoseDirectPings(h, Duration::Seconds(25));
  VoteLossy(h, 2, 9, kSick);
  EXPECT_EQ(h.StateOf(kSubject), State::kAlive) << "of the well ones only we have voted";
  VoteLossy(h, 2, 7, kSick - 1);
  EXPECT_EQ(h.StateOf(kSubject), State::kFailed) << "8 and 9 are sick";
}

TEST(NodeSicknessTest, AMemberThatFailsAgainSoonAfterItsReturnIsBarred) {
  NodeHarness h;
  h.Meet(4);
  const auto until_failed = [&] {
    const TimePoint end = h.now() + Duration::Seconds(60);
    while (h.StateOf(kSubject) != State::kFailed && h.now() < end) {
      h.Step(Duration::Millis(50));
      h.AnswerPings(kSubject);
    }
    ASSERT_EQ(h.StateOf(kSubject), State::kFailed);
  };
  until_failed();
  EXPECT_EQ(h.node().member(IdOf(kSubject))->reason, Reason::kHostUnreachable);
  h.Gossip(kSubject, {Short(kSubject, kFirst + 1, State::kAlive)});
  ASSERT_EQ(h.StateOf(kSubject), State::kAlive) << "a return costs nothing";
  until_failed();
  EXPECT_EQ(h.node().member(IdOf(kSubject))->reason, Reason::kFlapping);
  h.Gossip(kSubject, {Short(kSubject, kFirst + 2, State::kAlive)});
  EXPECT_EQ(h.StateOf(kSubject), State::kFailed);
}

// ---- When it is us ----

wire::Update BarOfUs() {
  const Incarnation barred = Incarnation::FromRaw(kFirst).Barred();
  wire::Update claim = Short(0, barred.raw(), State::kFailed);
  claim.reason = Reason::kLossy;
  return claim;
}

TEST(NodeSicknessTest, ABarredMemberStaysAwayUntilItsProbesAreAnswered) {
  NodeHarness h;
  h.Meet(4);
  h.Run(Duration::Seconds(10));  // nobody answers
  h.Run(Duration::Seconds(10), [&] { h.AnswerPings(); });
  h.Run(Duration::Seconds(10));
  h.Gossip(1, {BarOfUs()});
  EXPECT_TRUE(h.node().own_state().is_on_probation);
  EXPECT_EQ(h.Count(EventType::kSelfProbation), 1);
  EXPECT_EQ(h.Count(EventType::kRefutedSelf), 0);
  h.Run(Duration::Seconds(25), [&] { h.AnswerPings(); });
  EXPECT_TRUE(h.node().own_state().is_on_probation);
  h.Run(Duration::Seconds(30), [&] { h.AnswerPings(); });
  EXPECT_FALSE(h.node().own_state().is_on_probation);
  EXPECT_EQ(h.node().members().self().incarnation, Incarnation::Of(2, 0));
}

}  // namespace
}  // namespace muster::core
