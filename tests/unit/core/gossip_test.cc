#include "src/core/gossip/gossip.h"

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

// Knows members 1 to `last`, and has nothing to tell of them yet.
class GossipHarness : public PartHarness {
 public:
  explicit GossipHarness(uint64_t last, const Options& options = Options())
      : PartHarness(options), gossip(&turn, view, pool.pieces()) {
    Meet(last);
    Pass(Duration::Seconds(1));
  }
  // `source` told us of a change. False: gossip is behind.
  bool Learn(const wire::Update& claim, const HostId& source = HostId(),
             std::vector<RecordToSend>* untold = nullptr) {
    const Change change = Merge(claim);
    return gossip.TellChange(change, claim, source, untold);
  }
  // The members that the present call told something.
  std::multiset<uint64_t> Told() {
    std::multiset<uint64_t> told;
    for (const Sent& sent : Packets(PacketType::kGossip)) told.insert(sent.to);
    return told;
  }

  Gossip gossip;
};

// ---- Rumours out ----

TEST(GossipTest, OnePushTellsEverybodyWhileTheCopiesSuffice) {
  GossipHarness few(10);
  for (uint64_t n = 1000; n < 1200; ++n) few.Merge(Full(n, kFirst, State::kFailed));
  few.Learn(Short(1, kFirst, State::kFailed), IdOf(2));
  EXPECT_TRUE(few.gossip.ReachesAll()) << "nine others are up, and there are nine copies";
  few.gossip.Push();
  EXPECT_EQ(few.Told(), (std::multiset<uint64_t>{3, 4, 5, 6, 7, 8, 9, 10})) << "not its source";

  GossipHarness more(11);
  more.Learn(Short(1, kFirst, State::kFailed));
  EXPECT_FALSE(more.gossip.ReachesAll());
  more.gossip.Push();
  EXPECT_EQ(more.Told().size(), static_cast<size_t>(Options().push_fanout));
}

TEST(GossipTest, APushTellsTheAccusedItself) {
  GossipHarness h(3);
  h.Learn(Short(2, kFirst, State::kSuspect));
  h.gossip.Push();
  for (const PartHarness::Sent& sent : h.Packets()) {
    ASSERT_EQ(sent.packet.updates.size(), 1u);
    EXPECT_EQ(sent.packet.updates[0].id, IdOf(2));
    EXPECT_EQ(sent.packet.updates[0].state, State::kSuspect);
  }
  EXPECT_EQ(h.Told(), (std::multiset<uint64_t>{1, 2, 3}));
}

TEST(GossipTest, ANewFactIsToldAtOnceButPushesKeepTheirGap) {
  GossipHarness h(20);
  h.Learn(Short(1, kFirst, State::kSuspect));
  EXPECT_EQ(h.gossip.next(), h.turn.now);
  h.gossip.Run();
  EXPECT_FALSE(h.Told().empty());
  EXPECT_EQ(h.gossip.next(), h.turn.now + h.turn.options.push_interval) << "copies are left";
  const TimePoint pushed = h.turn.now;
  h.Pass(Duration::Millis(1));
  h.Learn(Short(2, kFirst, State::kSuspect));
  EXPECT_EQ(h.gossip.next(), pushed + h.turn.options.push_gap_min);
  h.gossip.Run();
  EXPECT_TRUE(h.Told().empty()) << "not due yet";
}

TEST(GossipTest, AFactThatNobodyMayBeToldCausesNoPushes) {
  GossipHarness h(2);
  h.Learn(Short(1, kFirst + 1, State::kAlive), IdOf(2));  // the others are its subject and source
  h.gossip.Push();
  EXPECT_TRUE(h.Told().empty());
  EXPECT_TRUE(h.gossip.next().is_never());
  EXPECT_EQ(h.gossip.size(), 1u) << "it waits for the next member";
}

TEST(GossipTest, PushesKeepToTheirBytesPerSecond) {
  constexpr int64_t kRate = 2000;
  Options options;
  options.gossip_bytes_per_second = options.gossip_burst_bytes = kRate;
  GossipHarness h(200, options);
  h.turn.out.Draft(PacketType::kGossip);
  const size_t header_bytes = h.turn.out.DraftBytes();
  for (uint64_t n = 1; n <= 200; ++n) h.Learn(Full(n, kFirst + 1, State::kAlive, 2));
  int64_t bytes = 0;
  const TimePoint end = h.turn.now + Duration::Seconds(10);
  while (h.gossip.next() <= end) {
    h.Pass(h.gossip.next() - h.turn.now);
    h.gossip.Run();
    for (const Effects::Datagram& datagram : h.effects.datagrams()) {
      bytes += static_cast<int64_t>(datagram.size - header_bytes);
    }
  }
  EXPECT_LE(bytes, kRate * 11) << "ten seconds and the burst";
  EXPECT_GE(bytes, kRate * 9) << "and there is always more to tell";
}

TEST(GossipTest, ItSaysWhenMoreWaitsThanItCanTell) {
  Options options;
  options.queue_high = 2;
  GossipHarness h(5, options);
  for (uint64_t n = 1; n <= 3; ++n) EXPECT_TRUE(h.Learn(Short(n, kFirst, State::kSuspect)));
  EXPECT_FALSE(h.Learn(Short(4, kFirst, State::kSuspect)));
}

TEST(GossipTest, AnOldVerdictOfAStrangerIsNoNews) {
  GossipHarness h(1);
  h.Learn(Aged(Short(2, kFirst, State::kFailed), 61));
  EXPECT_EQ(h.gossip.size(), 0u);
  h.Learn(Aged(Short(3, kFirst, State::kFailed), 60));
  EXPECT_EQ(h.gossip.size(), 1u);
  h.Learn(Aged(Short(1, kFirst, State::kFailed), 3600));
  EXPECT_EQ(h.gossip.size(), 2u) << "but of a member it is";
}

TEST(GossipTest, ManyClaimsAboutLiveMembersAreLeftToTheCaller) {
  GossipHarness h(3);
  h.Learn(Short(1, kFirst, State::kSuspect));
  std::vector<RecordToSend> untold;
  h.Learn(Short(1, kFirst + 1, State::kAlive), IdOf(3), &untold);
  h.Learn(Full(9, kFirst, State::kAlive), IdOf(3), &untold);
  h.Learn(Short(2, kFirst, State::kFailed), IdOf(3), &untold);
  EXPECT_EQ(untold, (std::vector<RecordToSend>{{IdOf(1), false}, {IdOf(9), true}}));
  EXPECT_EQ(h.gossip.size(), 1u) << "the verdict is told, and the old suspicion is not";
}

// ---- Records in and out ----

TEST(GossipTest, ARecordIsAskedForOnceAndAfter300MsOfAnotherMember) {
  GossipHarness h(2);
  const auto asked = [&h](uint64_t holder) {
    h.gossip.WantRecord(IdOf(9), h.From(holder));
    h.gossip.Flush();
    const std::vector<PartHarness::Sent> pulls = h.Packets(PacketType::kPull);
    h.effects.Clear();
    if (pulls.empty()) return uint64_t{0};
    EXPECT_EQ(pulls[0].packet.wanted, std::vector<HostId>{IdOf(9)});
    return pulls[0].to;
  };
  EXPECT_EQ(asked(kStranger), 0u) << "strangers are not asked";
  EXPECT_EQ(asked(1), 1u);
  EXPECT_EQ(asked(2), 0u);
  h.Pass(Duration::Millis(300));
  EXPECT_EQ(asked(2), 0u);
  h.Pass(kMicro);
  EXPECT_EQ(asked(2), 2u);
}

TEST(GossipTest, TheRecordsThatOneMemberHoldsAreAskedForTogether) {
  GossipHarness h(2);
  for (uint64_t n = 100; n < 133; ++n) h.gossip.WantRecord(IdOf(n), h.From(1));
  h.gossip.WantRecord(IdOf(200), h.From(2));
  h.gossip.Flush();
  std::vector<std::pair<uint64_t, size_t>> pulls;
  for (const PartHarness::Sent& sent : h.Packets()) {
    pulls.emplace_back(sent.to, sent.packet.wanted.size());
  }
  EXPECT_EQ(pulls, (std::vector<std::pair<uint64_t, size_t>>{{1, 32}, {1, 1}, {2, 1}}));
}

wire::Packet PullOf(std::vector<HostId> wanted) {
  wire::Packet pull;
  pull.type = PacketType::kPull;
  pull.sequence = 77;
  pull.wanted = std::move(wanted);
  return pull;
}

TEST(GossipTest, OnlyTheMemberThatWasAskedAnswersAPull) {
  GossipHarness h(3);
  h.gossip.WantRecord(IdOf(9), h.From(1));
  h.gossip.Flush();
  wire::Packet answer;
  answer.type = PacketType::kGossip;
  answer.answers = h.Packets(PacketType::kPull).at(0).packet.sequence;
  EXPECT_TRUE(h.gossip.IsAnswer(h.From(1), answer));
  EXPECT_FALSE(h.gossip.IsAnswer(h.From(2), answer));
  ++answer.answers;
  EXPECT_FALSE(h.gossip.IsAnswer(h.From(1), answer));
}

TEST(GossipTest, APullIsAnsweredWithAllRecordsThatWeHave) {
  GossipHarness h(40);
  h.Merge(Bare(41, kFirst, State::kFailed));  // its attributes were never learnt
  std::vector<HostId> wanted;
  for (uint64_t n = 10; n <= 42; ++n) wanted.push_back(IdOf(n));
  h.gossip.OnPull(h.From(1), PullOf(wanted));
  std::vector<HostId> told;
  for (const PartHarness::Sent& sent : h.Packets(PacketType::kGossip)) {
    EXPECT_EQ(sent.to, 1u);
    EXPECT_EQ(sent.packet.answers, 77u);
    for (const wire::Update& update : sent.packet.updates) {
      EXPECT_TRUE(update.attributes.has_value());
      told.push_back(update.id);
    }
  }
  EXPECT_GT(h.Packets().size(), 1u);
  wanted.resize(31);
  EXPECT_EQ(told, wanted);
}

TEST(GossipTest, APullOfAStrangerIsNotAnswered) {
  GossipHarness h(3);
  h.gossip.OnPull(h.From(kStranger), PullOf({IdOf(1)}));
  Source forged = h.From(2);
  forged.from = PartHarness::AddressOf(kStranger);
  forged.known = false;
  h.gossip.OnPull(forged, PullOf({IdOf(1)}));
  EXPECT_TRUE(h.Packets().empty());
  EXPECT_EQ(h.Rejected(wire::Reject::kUnsolicited), 2u);
}

// ---- Corrections ----

TEST(GossipTest, AMemberThatIsHeldFailedIsToldSoUnlessItIsInALaterEpoch) {
  GossipHarness h(2);
  h.Merge(Short(1, kFirst, State::kFailed));
  h.gossip.Correct(h.From(1), 2, 1000);
  h.gossip.Correct(h.From(2), 1, 1000);
  EXPECT_TRUE(h.Packets().empty()) << "one is back, and the other was never gone";
  h.gossip.Correct(h.From(1), 1, 0);
  ASSERT_EQ(h.Packets().size(), 1u);
  EXPECT_EQ(h.Packets()[0].packet.updates[0].state, State::kFailed);
}

// Otherwise two barred members would answer each other forever.
TEST(GossipTest, ABarredMemberIsNotCorrected) {
  GossipHarness h(1);
  h.Merge(Short(1, Incarnation::Of(1, 0).Barred().raw(), State::kFailed));
  h.gossip.Correct(h.From(1), 1, 1000);
  EXPECT_TRUE(h.Packets().empty());
}

TEST(GossipTest, AMemberThatIsWrongAboutUsHearsOurOwnWord) {
  GossipHarness h(1);
  Source source = h.From(1);
  source.is_misled = true;
  h.gossip.Correct(source, 1, 0);
  ASSERT_EQ(h.Packets().size(), 1u);
  EXPECT_EQ(h.Packets()[0].packet.updates[0].id, IdOf(0));
}

TEST(GossipTest, AStrangerGetsNoMoreBytesThanItSent) {
  GossipHarness h(1);
  h.Merge(Short(1, kFirst, State::kFailed));
  Source forged = h.From(1);
  forged.from = PartHarness::AddressOf(kStranger);
  forged.known = false;
  size_t answered = 0;
  for (size_t bytes = 0; bytes < 200; ++bytes) {
    h.Pass(Duration::Seconds(1));
    h.gossip.Correct(forged, 1, bytes);
    if (h.effects.datagrams().empty()) continue;
    ++answered;
    ASSERT_LE(h.effects.datagrams()[0].size, bytes);
  }
  EXPECT_GT(answered, 100u) << "an ordinary packet is answered";
}

}  // namespace
}  // namespace muster::core
