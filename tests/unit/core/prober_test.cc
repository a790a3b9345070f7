#include "src/core/probing/prober.h"

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::PacketType;
using wire::State;
using Paths = Prober::Paths;
using Sent = PartHarness::Sent;
using Verb = Effects::StreamVerb;

constexpr uint64_t kTarget = 1;
// Every member answers within a millisecond: the ack timeout is the least allowed.
constexpr Duration kAckTimeout = Duration::Millis(20);

// Members 1 to 8 are up. Member 1 is probed.
class ProberTest : public ::testing::Test {
 protected:
  ProberTest() {
    h_.Meet(8);
    for (uint64_t n = 1; n <= 8; ++n) AnswerOneOf(n);
    h_.Pass(h_.turn.options.tolerance * 2);
    Pass(Duration());  // nobody waits for late answers any more
  }
  void Pass(Duration span) {
    h_.Pass(span);
    h_.prober.Run();
    h_.prober.Check();
  }
  // To the next deadline of the prober.
  void Step() { Pass(h_.prober.next() - h_.turn.now); }
  void RunUntilEnded() {
    const TimePoint end = h_.turn.now + Duration::Seconds(30);  // a refusal is checked for ever
    while (h_.prober.next() < std::min(end, h_.turn.now + Duration::Seconds(2))) Step();
  }

  // Returns the sequence of the ping.
  uint32_t Probe(const Prober::Order& order, uint64_t target = kTarget) {
    EXPECT_TRUE(h_.prober.Probe(*h_.view.Find(IdOf(target)), order));
    return h_.Packets(PacketType::kPing).back().packet.sequence;
  }
  // Member `n` answers a ping at once, which shows that our own path works.
  void AnswerOneOf(uint64_t n) {
    const uint32_t ping = Probe({.kind = ProbeKind::kOwnPath, .paths = Paths::kDirect}, n);
    h_.turn.now += Duration::Millis(1);
    EXPECT_TRUE(h_.Ack(n, ping));
    // The results are those of the probe under test.
    h_.answered.pop_back();
    h_.sampled.pop_back();
    h_.ended.pop_back();
  }
  void Nack(const Sent& request) {
    wire::Packet nack;
    nack.type = PacketType::kNack;
    nack.answers = request.packet.sequence;
    nack.target = request.packet.target;
    h_.prober.OnNack(h_.From(request.to), nack);
  }
  // Waits until the ping has not been answered in time; returns what relays are asked then.
  std::vector<Sent> AskRelays() {
    Step();
    return h_.Packets(PacketType::kPingRequest);
  }
  StreamId OpenedStream() const {
    const std::vector<StreamId> opened = h_.Streamed(Verb::kOpen);
    return opened.size() == 1 ? opened[0] : 0;
  }
  bool AckStream(StreamId stream, uint64_t sender) {
    wire::StreamMessage ack;
    ack.type = wire::StreamType::kAck;
    ack.sender = IdOf(sender);
    ack.boot = 5;
    return h_.prober.OnStreamAck(stream, &ack);
  }

  QuietHarness h_;
};

// ---- Paths ----

TEST_F(ProberTest, AnUnansweredPingIsFollowedByRelaysAndAStreamAndIsRepeatedTwice) {
  const TimePoint begun = h_.turn.now;
  Probe({.kind = ProbeKind::kRing});
  EXPECT_EQ(h_.Packets().size(), 1u);
  EXPECT_EQ(OpenedStream(), 0u);
  std::set<uint64_t> relays;
  struct Sends {
    int64_t at_ms;
    size_t pings;
    size_t requests;
    size_t streams;
    bool operator==(const Sends&) const = default;
  };
  std::vector<Sends> sends;
  while (h_.prober.next() < begun + Duration::Seconds(2)) {
    Step();
    for (const Sent& request : h_.Packets(PacketType::kPingRequest)) {
      EXPECT_NE(request.to, kTarget);
      EXPECT_EQ(request.packet.target, IdOf(kTarget));
      EXPECT_TRUE(relays.insert(request.to).second) << "m" << request.to << " is asked twice";
    }
    sends.push_back({(h_.turn.now - begun).millis(), h_.Packets(PacketType::kPing).size(),
                     h_.Packets(PacketType::kPingRequest).size(), h_.Streamed(Verb::kOpen).size()});
  }
  // They wait for the patience of relays and one ack timeout: 520 ms.
  EXPECT_EQ(sends,
            (std::vector<Sends>{{20, 0, 3, 1}, {85, 1, 1, 0}, {215, 1, 1, 0}, {540, 0, 0, 0}}));
}

TEST_F(ProberTest, AProbeMayTryAllPathsAtOnceOrThePingAlone) {
  Probe({.kind = ProbeKind::kLastLook, .paths = Paths::kAllAtOnce});
  EXPECT_EQ(h_.Packets(PacketType::kPingRequest).size(), 3u);
  EXPECT_NE(OpenedStream(), 0u);
  RunUntilEnded();
  EXPECT_EQ(h_.ended.size(), 1u);

  h_.effects.Clear();
  Probe({.kind = ProbeKind::kSuspicion, .paths = Paths::kDirect});
  Pass(kAckTimeout);
  EXPECT_TRUE(h_.effects.empty()) << "no other path";
  ASSERT_EQ(h_.ended.size(), 2u);
  EXPECT_FALSE(h_.ended[1].answer.answered);
}

TEST_F(ProberTest, OnlyHealthyMembersUnderNoSuspicionAreRelays) {
  for (uint64_t n = 2; n <= 4; ++n) h_.view.NoteHealth(IdOf(n), 4);
  h_.view.NoteHealth(IdOf(5), 3);
  h_.Merge(Short(6, kFirst, State::kSuspect));
  h_.Merge(Short(7, kFirst, State::kFailed));
  Probe({});
  std::set<uint64_t> relays;
  for (const Sent& request : AskRelays()) relays.insert(request.to);
  EXPECT_EQ(relays, (std::set<uint64_t>{5, 8}));
  EXPECT_TRUE(AskRelays().empty()) << "the repeated ping asks none of them again";
}

TEST_F(ProberTest, TheRelayThatReachedTheTargetLastIsAskedFirst) {
  for (int round = 0; round < 10; ++round) {
    Probe({});
    const Sent last = AskRelays().back();
    EXPECT_FALSE(h_.Ack(last.to, last.packet.sequence, IdOf(kTarget))) << "its state is hearsay";
    h_.Pass(Duration::Millis(1));
    Probe({});
    const Sent first = AskRelays().front();
    EXPECT_EQ(first.to, last.to);
    h_.Ack(first.to, first.packet.sequence, IdOf(kTarget));
  }
  EXPECT_EQ(h_.answered_otherwise.size(), 20u);
  EXPECT_TRUE(h_.answered.empty());
}

// ---- Answers ----

TEST_F(ProberTest, AnAckInTimeEndsTheProbe) {
  const uint32_t ping = Probe({});
  h_.turn.now += Duration::Millis(3);
  EXPECT_TRUE(h_.Ack(kTarget, ping));
  EXPECT_EQ(h_.answered.size(), 1u);
  ASSERT_EQ(h_.ended.size(), 1u);
  EXPECT_TRUE(h_.ended[0].answer.answered);
  EXPECT_EQ(h_.network.LastAnswerOf(IdOf(kTarget)), h_.turn.now);
  EXPECT_GT(h_.prober.next(), h_.turn.now + Duration::Seconds(1)) << "nothing is in flight";
}

TEST_F(ProberTest, OnlyTheTargetOrARelayThatWasAskedCanAnswer) {
  const uint32_t ping = Probe({});
  const Sent request = AskRelays()[0];
  const uint64_t other = request.to == 2 ? 3 : 2;
  EXPECT_FALSE(h_.Ack(kTarget, ping + 1000));
  EXPECT_FALSE(h_.Ack(other, ping));
  EXPECT_FALSE(h_.Ack(other, request.packet.sequence, IdOf(kTarget)));
  EXPECT_FALSE(h_.Ack(request.to, request.packet.sequence, IdOf(other)));
  EXPECT_FALSE(h_.Ack(request.to, request.packet.sequence)) << "its own ack is not the target's";
  EXPECT_EQ(h_.Rejected(wire::Reject::kUnsolicited), 5u);
  EXPECT_TRUE(h_.ended.empty());
  EXPECT_TRUE(h_.answered.empty() && h_.answered_otherwise.empty());
}

TEST_F(ProberTest, ALateAckStillShowsThatTheTargetIsThereButTheProbeEndsOnce) {
  const uint32_t ping = Probe({.kind = ProbeKind::kSuspicion, .paths = Paths::kDirect});
  Pass(kAckTimeout);
  ASSERT_EQ(h_.ended.size(), 1u);
  Pass(Duration::Seconds(1));
  EXPECT_TRUE(h_.Ack(kTarget, ping));
  EXPECT_EQ(h_.answered.size(), 1u);
  EXPECT_EQ(h_.ended.size(), 1u);
  Pass(Duration::Seconds(2));
  EXPECT_FALSE(h_.Ack(kTarget, ping)) << "forgotten";
}

TEST_F(ProberTest, AProbeThatNeedsAStreamIsNotAnsweredByADatagram) {
  const uint32_t ping =
      Probe({.kind = ProbeKind::kLastLook, .paths = Paths::kAllAtOnce, .needs_stream = true});
  const StreamId stream = OpenedStream();
  h_.Ack(kTarget, ping);
  EXPECT_TRUE(h_.answered.empty());
  EXPECT_TRUE(h_.prober.IsProbing(IdOf(kTarget), ProbeKind::kLastLook));
  h_.prober.OnStreamOpened(stream);
  ASSERT_EQ(h_.Frames(stream).size(), 1u);
  EXPECT_EQ(h_.Frames(stream)[0].target, IdOf(kTarget));
  EXPECT_TRUE(AckStream(stream, kTarget));
  ASSERT_EQ(h_.ended.size(), 1u);
  EXPECT_EQ(h_.ended[0].answer.boot, 5u);
  EXPECT_EQ(h_.Streamed(Verb::kClose), std::vector<StreamId>{stream});
}

TEST_F(ProberTest, AnotherAgentAtTheAddressDoesNotAnswerForTheTarget) {
  Probe({.kind = ProbeKind::kLastLook, .paths = Paths::kAllAtOnce});
  EXPECT_FALSE(AckStream(OpenedStream(), 2));
  EXPECT_EQ(h_.Rejected(wire::Reject::kNotForUs), 1u);
  EXPECT_TRUE(h_.ended.empty());
}

TEST_F(ProberTest, AtTheDoorAnyAgentAtTheAddressCanAnswer) {
  Probe({.kind = ProbeKind::kDoor, .paths = Paths::kAllAtOnce, .request = 44});
  const StreamId stream = OpenedStream();
  h_.prober.OnStreamOpened(stream);
  EXPECT_TRUE(h_.Frames(stream)[0].target.is_zero());
  AckStream(stream, kStranger);
  ASSERT_EQ(h_.ended.size(), 1u);
  EXPECT_EQ(h_.ended[0].answer.id, IdOf(kStranger));
  EXPECT_EQ(h_.ended[0].flight.request, 44u);
}

TEST_F(ProberTest, ARefusedStreamShowsThatTheHostIsThereWithoutItsAgent) {
  for (const StreamEnd end : {StreamEnd::kRefused, StreamEnd::kTimedOut}) {
    h_.Pass(Duration::Millis(1));
    Probe({.kind = ProbeKind::kLastLook, .paths = Paths::kAllAtOnce});
    const StreamId stream = OpenedStream();
    h_.streams.Close(stream);  // as the node does before it tells the prober
    const Flight* refused = h_.prober.OnStreamEnded(stream, end);
    EXPECT_EQ(refused != nullptr, end == StreamEnd::kRefused);
    RunUntilEnded();
  }
}

// ---- Silences ----

TEST_F(ProberTest, AProbeProvesNothingUnlessSomethingWasHeardMeanwhile) {
  Probe({});
  RunUntilEnded();
  EXPECT_TRUE(h_.ended.empty());
  EXPECT_EQ(h_.turn.stats.probes_void, 1u);
  EXPECT_EQ(h_.network.health(), 1) << "we may be deaf";

  Probe({});
  AnswerOneOf(8);
  RunUntilEnded();
  ASSERT_EQ(h_.ended.size(), 1u);
  EXPECT_FALSE(h_.ended[0].answer.answered);
  EXPECT_EQ(h_.turn.stats.probes_void, 1u);
}

TEST_F(ProberTest, AProbeForAVoteCountsIfAnyMemberWasHeardMeanwhile) {
  for (const bool is_heard : {false, true}) {
    Probe({.kind = ProbeKind::kVote});
    Pass(kMoment);
    if (is_heard) h_.network.OnPacket(h_.From(3), false);
    while (h_.prober.IsProbing(IdOf(kTarget), ProbeKind::kVote)) Step();
    EXPECT_EQ(h_.ended.back().answer.is_void, !is_heard);
  }
}

TEST_F(ProberTest, AMemberThatHearsNobodyAsksNoRelays) {
  Probe({});
  RunUntilEnded();
  Probe({}, 2);
  EXPECT_TRUE(AskRelays().empty());
  EXPECT_EQ(h_.turn.stats.probes_void, 2u);
  AnswerOneOf(3);
  Probe({}, 2);
  EXPECT_EQ(AskRelays().size(), 3u) << "it hears again";
}

TEST_F(ProberTest, AProbeThatLeftLateProvesNothing) {
  const uint32_t ping = Probe({});
  h_.prober.OnLateSend(h_.turn.now + Duration::Millis(250) + kMicro, ping);
  AnswerOneOf(8);
  RunUntilEnded();
  EXPECT_TRUE(h_.ended.empty());
  EXPECT_EQ(h_.turn.stats.probes_void, 1u);
}

TEST_F(ProberTest, AfterAProbeThatProvedNothingTheTargetIsAskedAgainAPeriodLater) {
  HostId id;
  TimePoint due;
  h_.rounds.Rebuild();
  h_.Pass(Duration::Seconds(2));
  while (h_.rounds.PopDue(&id, &due)) continue;  // the next round is eight periods away
  Probe({});
  while (h_.turn.stats.probes_void == 0) Step();
  EXPECT_EQ(h_.rounds.next(), h_.turn.now + h_.turn.options.period);
}

TEST_F(ProberTest, EachPingAsksForThePaceUntilTheTargetHasToldIt) {
  const auto ping = [this] {
    Probe({.kind = ProbeKind::kFocus});
    return h_.Packets(PacketType::kPing).back().packet;
  };
  HostId id;
  TimePoint due;
  h_.rounds.Rebuild();
  h_.Pass(Duration::Seconds(2));
  while (h_.rounds.PopDue(&id, &due)) continue;
  EXPECT_NE(ping().ring, 0);
  const wire::Packet again = ping();
  EXPECT_NE(again.ring, 0) << "the first ack was lost";
  wire::Packet ack;
  ack.answers = again.sequence;
  ack.pace_ms = 1500;
  h_.prober.OnAck(h_.From(kTarget), ack);
  EXPECT_EQ(h_.rounds.next(), h_.turn.now + Duration::Millis(1500));
  EXPECT_EQ(ping().ring, 0);
}

TEST_F(ProberTest, ASilenceFromBeforeARefutationIsForgotten) {
  Probe({});
  AnswerOneOf(8);
  h_.Merge(Short(kTarget, kFirst + 1, State::kAlive));
  RunUntilEnded();
  EXPECT_TRUE(h_.ended.empty());
  EXPECT_TRUE(h_.sampled.empty());
}

// A relay that cannot reach the target says so. If it says nothing, our own packets may be lost.
TEST_F(ProberTest, SilentRelaysMakeUsDoubtOurselves) {
  const std::vector<std::pair<size_t, int>> health_by_nacks = {{3, 0}, {2, 1}, {1, 2}, {0, 3}};
  for (const auto& [nacks, health] : health_by_nacks) {
    h_.view.SetOwnHealth(0);
    Probe({});
    const std::vector<Sent> requests = AskRelays();
    ASSERT_EQ(requests.size(), 3u);
    for (size_t i = 0; i < nacks; ++i) Nack(requests[i]);
    AnswerOneOf(8);
    const size_t ended = h_.ended.size();
    for (int step = 0; step < 10 && h_.ended.size() == ended; ++step) Step();
    ASSERT_EQ(h_.ended.size(), ended + 1);
    EXPECT_EQ(h_.network.health(), health) << nacks << " nacks";
  }
}

TEST_F(ProberTest, AStallOfTheHostEndsAllProbesButThoseThatSomebodyWaitsFor) {
  Probe({.kind = ProbeKind::kLastLook, .paths = Paths::kAllAtOnce});
  const StreamId stream = OpenedStream();
  Probe({.kind = ProbeKind::kUser, .request = 7});
  Probe({.kind = ProbeKind::kJoiner, .request = 8});
  h_.prober.OnStall();
  EXPECT_TRUE(h_.prober.IsProbing(IdOf(kTarget), ProbeKind::kJoiner));
  EXPECT_EQ(h_.Streamed(Verb::kClose), std::vector<StreamId>{stream});
  EXPECT_FALSE(h_.prober.IsProbing(IdOf(kTarget), ProbeKind::kLastLook));
  EXPECT_TRUE(h_.prober.IsProbing(IdOf(kTarget), ProbeKind::kUser));
  EXPECT_TRUE(h_.ended.empty());
}

// ---- Commands and questions ----

TEST_F(ProberTest, OnlyTheTestOfOneTransportAllowsForASlowLink) {
  const auto time_to_fail = [this](Paths paths) {
    Pass(Duration::Millis(1));
    const TimePoint begin = h_.turn.now;
    Probe({.kind = ProbeKind::kUser, .paths = paths, .request = 7});
    while (h_.Events(EventType::kPingDone).empty()) Step();
    return h_.turn.now - begin;
  };
  EXPECT_EQ(time_to_fail(Paths::kDirect), Duration::Seconds(1));
  EXPECT_LT(time_to_fail(Prober::Order().paths), Duration::Seconds(1));
}

TEST_F(ProberTest, AUserLearnsTheRoundTripOrThatThereWasNoAnswer) {
  const uint32_t ping = Probe({.kind = ProbeKind::kUser, .request = 7});
  h_.turn.now += Duration::Millis(3);
  h_.Ack(kTarget, ping);
  ASSERT_EQ(h_.Events(EventType::kPingDone).size(), 1u);
  const Event answered = h_.Events(EventType::kPingDone)[0];
  EXPECT_EQ(answered.request, 7u);
  EXPECT_EQ(answered.value, 1u);
  EXPECT_EQ(answered.elapsed, Duration::Millis(3));

  h_.Pass(Duration::Millis(1));
  Probe({.kind = ProbeKind::kUser, .request = 8});
  while (h_.Events(EventType::kPingDone).empty()) Step();
  EXPECT_EQ(h_.Events(EventType::kPingDone)[0].request, 8u);
  EXPECT_EQ(h_.Events(EventType::kPingDone)[0].value, 0u);
  EXPECT_EQ(h_.Events(EventType::kPingDone)[0].detail.substr(0, 28),
            "udp: no answer; udp through ");
}

TEST_F(ProberTest, AUserCanAskForAnAnswerOverTcpAlone) {
  const uint32_t ping =
      Probe({.kind = ProbeKind::kUser, .paths = Prober::Paths::kAllAtOnce, .needs_stream = true});
  EXPECT_TRUE(h_.Packets(wire::PacketType::kPingRequest).empty()) << "relays use datagrams";
  EXPECT_EQ(h_.effects.stream_actions().size(), 1u);
  h_.Ack(kTarget, ping);
  EXPECT_TRUE(h_.Events(EventType::kPingDone).empty());
  EXPECT_TRUE(h_.prober.IsProbing(IdOf(kTarget), ProbeKind::kUser));
}

TEST_F(ProberTest, AMemberWithoutAnAddressIsNotProbed) {
  h_.Merge(Bare(9, kFirst, State::kFailed));
  EXPECT_FALSE(h_.prober.Probe(*h_.view.Find(IdOf(9)), {}));
  EXPECT_TRUE(h_.effects.empty());
}

TEST_F(ProberTest, ForgedClaimsOfFarEpochsCauseOneQuestionIn10Ms) {
  for (uint64_t n = 1; n <= 8; ++n) h_.prober.AskEpoch(*h_.view.Find(IdOf(n)));
  ASSERT_EQ(h_.Packets().size(), 1u);
  EXPECT_EQ(h_.Packets()[0].to, 1u);
  EXPECT_EQ(h_.Packets()[0].packet.updates.size(), 1u) << "it hears what we hold of it";
  h_.Pass(Duration::Millis(10));
  h_.prober.AskEpoch(*h_.view.Find(IdOf(1)));
  EXPECT_TRUE(h_.Packets().empty()) << "it is being asked";
  h_.prober.AskEpoch(*h_.view.Find(IdOf(2)));
  EXPECT_EQ(h_.Packets().size(), 1u);
}

// ---- Pings of others ----

TEST_F(ProberTest, AnObserverIsToldWhenToComeBackAndOthersAreNot) {
  const auto pace = [this](const Source& source, uint8_t ring) {
    h_.Pass(Duration::Millis(1));
    wire::Packet ping;
    ping.type = PacketType::kPing;
    ping.sequence = 33;
    ping.ring = ring;
    h_.prober.OnPing(source, ping, 1000);
    const std::vector<Sent> acks = h_.Packets(PacketType::kAck);
    EXPECT_EQ(acks.size(), 1u);
    EXPECT_EQ(acks.at(0).packet.answers, 33u);
    return acks.at(0).packet.pace_ms;
  };
  EXPECT_GT(pace(h_.From(2), 3), 0);
  EXPECT_EQ(pace(h_.From(2), 0), 0) << "a probe outside the rings";
  EXPECT_EQ(pace(h_.From(2), wire::kRingRelay), 0);
  EXPECT_EQ(pace(h_.From(kStranger), 3), 0);
}

TEST_F(ProberTest, APingOfAStrangerIsAnsweredWithNoMoreBytesThanItHad) {
  h_.Merge(Short(2, kFirst, State::kSuspect));
  Source forged = h_.From(2);
  forged.from = PartHarness::AddressOf(kStranger);
  forged.known = false;
  size_t answered = 0;
  for (size_t bytes = 0; bytes < 200; ++bytes) {
    h_.effects.Clear();
    h_.prober.OnPing(forged, wire::Packet(), bytes);
    if (h_.effects.datagrams().empty()) continue;
    ++answered;
    ASSERT_LE(h_.effects.datagrams()[0].size, bytes);
  }
  EXPECT_GT(answered, 100u) << "an ordinary ping is answered";
}

}  // namespace
}  // namespace muster::core
