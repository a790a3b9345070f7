// A sender submits many times its quota of the event history, as fast as the cluster accepts it.

#include "src/sim/bursts.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/core/events/messages.h"
#include "src/sim/cluster.h"
#include "tests/sim/audience.h"

namespace muster::sim {
namespace {

class BurstsTest : public ::testing::Test {
 protected:
  static constexpr size_t kShare = 512;  // one sender's quota of events in most tests
  static constexpr size_t kDefaultShare = EventDisk::Limits().events_max / 4;

  explicit BurstsTest(const ClusterConfig& config = {}) : cluster_(config) {}

  int Add(int members, size_t share = kShare) {
    for (int i = 0; i < members; ++i) {
      const int host = cluster_.AddHost("n" + std::to_string(cluster_.size() + 1));
      cluster_.config(host).event_limits.events_max = 4 * share;
    }
    return static_cast<int>(cluster_.size()) - 1;
  }
  void Start() {
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(3));
  }
  void Burst(int host, size_t events, size_t bytes = 100) {
    cluster_.bursts().Send(host, audience_.Next(host, events, bytes));
  }
  // Sends the events immediately. Returns false if one is rejected.
  bool SendNow(int host, size_t events) {
    return cluster_.events().SendAll(host, audience_.Next(host, events)).back().status.ok();
  }
  uint64_t Taken() { return cluster_.bursts().counts().taken; }
  bool TakesMoreThan(uint64_t events, Duration limit) {
    return cluster_.RunUntil([&] { return Taken() > events; }, limit, Duration::Millis(1));
  }
  bool Ends(Duration limit) {
    const TimePoint from = cluster_.now();
    const bool has_ended = cluster_.RunUntil([this] { return audience_.IsAtTheEnd(); }, limit);
    RecordProperty("ms", static_cast<int>((cluster_.now() - from).millis()));
    return has_ended;
  }
  // Waits at most `limit` for delivery, and returns the events that running hosts still lack.
  std::string MissingAfter(Duration limit) {
    Ends(limit);
    return audience_.Missing();
  }
  void ExpectNoSuspicion() {
    cluster_.RunFor(Duration::Seconds(5));  // probes that are under way can still fail
    for (int host = 0; host < static_cast<int>(cluster_.size()); ++host) {
      EXPECT_EQ(cluster_.node(host).stats().suspicions, 0u) << host;
    }
  }
  void TearDown() override { EXPECT_EQ(audience_.Faults(), ""); }

  Cluster cluster_;
  Audience audience_{&cluster_};
};

TEST_F(BurstsTest, ABurstOfFourTimesTheSendersEventQuotaArrivesWithinASecondInFewDatagrams) {
  constexpr size_t kEvents = 4 * kDefaultShare;
  Add(4, kDefaultShare);
  Start();
  Burst(0, kEvents);
  EXPECT_EQ(MissingAfter(Duration::Seconds(1)), "");
  for (const int host : {1, 2, 3}) {
    EXPECT_LT(cluster_.host(host).traffic.received_datagrams, kEvents / 5) << host;
    EXPECT_LT(cluster_.host(host).traffic.sent_datagrams, kEvents / 10) << "answers of " << host;
    EXPECT_LE(cluster_.events().port(host).stats().history_events, kDefaultShare) << host;
  }
  ExpectNoSuspicion();
}

TEST_F(BurstsTest, MembersForwardABurstInFewDatagrams) {
  constexpr size_t kEvents = 5 * kShare;
  constexpr int kMembers = 40;
  Add(kMembers);
  Start();
  Burst(0, kEvents);
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
  EXPECT_LT(cluster_.network().counts().datagrams, kMembers * kEvents / 3);
  ExpectNoSuspicion();
}

TEST_F(BurstsTest, TheSenderWaitsForAMemberThatIsPausedForAMoment) {
  Add(6);
  Start();
  cluster_.faults().Pause(3);
  Burst(0, 5 * kShare);
  cluster_.RunFor(Duration::Seconds(2));
  EXPECT_EQ(Taken(), kShare);
  cluster_.faults().Resume(3);
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
}

TEST_F(BurstsTest, TheSenderResumesOnceAPausedMemberFailsAndThatMemberReportsAGap) {
  Add(6);
  Start();
  cluster_.faults().Pause(3);
  Burst(0, 5 * kShare);
  ASSERT_TRUE(cluster_.RunUntil([this] { return cluster_.UpCount(0) == 5; }, Duration::Seconds(7),
                                Duration::Millis(1)));
  EXPECT_EQ(Taken(), kShare);
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
  cluster_.faults().Resume(3);
  ASSERT_TRUE(Ends(Duration::Seconds(5)));
  const Audience::Seen seen = audience_.seen(3, 0);
  EXPECT_GE(seen.events, kShare);
  EXPECT_EQ(seen.events + seen.in_gaps, 5 * kShare);
}

// The pulls exclude events from before the member's start, and wait at the sender for 2 s.
TEST_F(BurstsTest, ANewMemberGetsEventsThatItPulledWhileTheSenderWasPaused) {
  Add(2);
  cluster_.StartTogether();
  cluster_.RunFor(Duration::Millis(200));
  cluster_.network().SetFilter(
      [](int, int, Transports, std::string_view bytes) { return bytes.contains("dropped"); });
  core::events::Draft first = std::move(audience_.Next(0, 1)[0]);
  first.name = "dropped";
  ASSERT_TRUE(cluster_.events().Send(0, std::move(first)).status.ok());
  cluster_.RunFor(Duration::Millis(50));
  ASSERT_TRUE(SendNow(0, 1));
  cluster_.RunFor(Duration::Millis(500));
  cluster_.faults().Pause(0);
  cluster_.RunFor(Duration::Seconds(2));
  cluster_.network().SetFilter(nullptr);
  cluster_.faults().Resume(0);
  EXPECT_EQ(MissingAfter(Duration::Seconds(5)), "");
}

TEST_F(BurstsTest, ADistantMemberThatJoinsLaterGetsLongEvents) {
  Add(2);
  Start();
  Burst(0, 1);  // The timeouts adapt to the near member.
  cluster_.RunFor(Duration::Seconds(2));
  const int distant = Add(1);
  cluster_.config(distant).seeds = {DefaultAddress(0)};
  cluster_.network().SetHostDelay(distant, Duration::Millis(100), Duration::Millis(100));
  cluster_.Start(distant);
  cluster_.RunFor(Duration::Seconds(10));
  Burst(0, 5, 30'000);
  EXPECT_TRUE(Ends(Duration::Seconds(10)));
  EXPECT_EQ(audience_.seen(distant, 0).events, 5u);
}

TEST_F(BurstsTest, WaitingForReceiptsOfACrashedDistantMemberDelaysNoOtherEvent) {
  Add(3);
  Start();
  Burst(0, 1);
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.network().SetHostDelay(2, Duration::Millis(100), Duration::Millis(100));
  cluster_.RunFor(Duration::Seconds(10));
  cluster_.faults().Crash(2);
  for (core::events::Draft& draft : audience_.Next(0, 5)) {
    draft.receipts = 3;
    ASSERT_TRUE(cluster_.events().Send(0, draft).status.ok());
  }
  for (int i = 0; i < 10; ++i) {
    cluster_.RunFor(Duration::Millis(200));
    Burst(0, 1);
    EXPECT_EQ(MissingAfter(Duration::Millis(30)), "") << i;
  }
}

TEST_F(BurstsTest, ADistantMemberDoesNotDelayRetransmissionsToANearOne) {
  Add(3);
  Start();
  Burst(0, 1);
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.network().SetHostDelay(2, Duration::Millis(100), Duration::Millis(100));
  cluster_.RunFor(Duration::Seconds(10));
  Burst(0, 1, 30'000);
  ASSERT_TRUE(Ends(Duration::Seconds(10)));
  cluster_.network().Partition({{0}, {1}});
  Burst(0, 1);
  cluster_.RunFor(Duration::Millis(8));
  ASSERT_EQ(audience_.seen(1, 0).events, 2u);
  cluster_.network().HealAll();
  cluster_.RunFor(Duration::Millis(20));
  EXPECT_EQ(audience_.seen(1, 0).events, 3u);
}

TEST_F(BurstsTest, ALaggingMemberLimitsTheSenderToItsEventQuotaEvery10Seconds) {
  Add(6);
  Start();
  cluster_.events().SetBehind(3, true);
  Burst(0, 6 * kShare);
  cluster_.RunFor(Duration::Millis(9'900));
  EXPECT_EQ(Taken(), kShare);
  cluster_.RunFor(Duration::Millis(600));
  EXPECT_EQ(Taken(), 2 * kShare);
  cluster_.events().SetBehind(3, false);
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
}

// Together, the five senders' quotas exceed the size of the history.
TEST_F(BurstsTest, FiveBusySendersNeitherStarveAQuietOneNorEvictItsEvents) {
  constexpr int kQuiet = 5;
  const int late = Add(8);
  Start();
  cluster_.network().SetFilter([late](int, int to, Transports, std::string_view bytes) {
    return to == late && bytes.contains("quiet");
  });
  for (int host = 0; host < kQuiet; ++host) Burst(host, 4 * kShare);
  for (int i = 0; i < 100; ++i) {
    core::events::Draft draft = std::move(audience_.Next(kQuiet, 1)[0]);
    draft.name = "quiet";
    ASSERT_TRUE(cluster_.events().Send(kQuiet, std::move(draft)).status.ok()) << i;
    cluster_.RunFor(Duration::Millis(30));
    EXPECT_EQ(audience_.seen(late - 1, kQuiet).events, i + 1u) << "within 30 ms";
  }
  ASSERT_EQ(Taken(), kQuiet * (4 * kShare));
  ASSERT_EQ(audience_.seen(late, kQuiet).events, 0u);
  // Now only the others' histories have the quiet sender's events.
  cluster_.faults().Crash(kQuiet);
  cluster_.network().SetFilter(nullptr);
  EXPECT_EQ(MissingAfter(Duration::Seconds(5)), "");
}

TEST_F(BurstsTest, A9SecondOutageLosesNoEventIfTheSenderUsesItsEventQuotaEvery10Seconds) {
  const int away = Add(4, kDefaultShare);
  Start();
  for (int tenth = 0; tenth < 220; ++tenth) {
    if (tenth == 100) cluster_.faults().Crash(away);
    if (tenth == 190) cluster_.faults().Restart(away, {});
    ASSERT_TRUE(SendNow(0, kDefaultShare / 100)) << tenth;
    cluster_.RunFor(Duration::Millis(100));
  }
  EXPECT_EQ(MissingAfter(Duration::Seconds(1)), "");
}

TEST_F(BurstsTest, AnOlderMemberLimitsTheRateAndAllMembersGetEachEvent) {
  cluster_.config(Add(12)).release.agent = Audience::kOlder;
  Start();
  Burst(0, 3 * kShare);
  cluster_.RunFor(Duration::Millis(9'900));
  EXPECT_EQ(Taken(), kShare);
  EXPECT_EQ(MissingAfter(Duration::Seconds(12)), "");
  EXPECT_EQ(audience_.unreadable(), 0u);
}

TEST_F(BurstsTest, AnOlderMemberThatJoinsInABurstGetsEachEventFromThenOn) {
  Add(12);
  Start();
  Burst(0, 12 * kShare);
  ASSERT_TRUE(TakesMoreThan(2 * kShare, Duration::Seconds(1)));
  const int older = Add(1);
  const uint64_t before = Taken();
  cluster_.config(older).release.agent = Audience::kOlder;
  cluster_.config(older).seeds = {DefaultAddress(1)};
  cluster_.Start(older);
  ASSERT_TRUE(Ends(Duration::Seconds(110)));
  EXPECT_EQ(audience_.seen(older, 0).in_gaps, 0u);
  EXPECT_GE(audience_.seen(older, 0).events, 12 * kShare - before);
}

TEST_F(BurstsTest, AMemberThatIsRolledBackInABurstGetsEachEvent) {
  const int older = Add(12);
  Start();
  Burst(0, 5 * kShare);
  ASSERT_TRUE(TakesMoreThan(2 * kShare, Duration::Seconds(1)));
  cluster_.faults().Crash(older);
  cluster_.config(older).release.agent = Audience::kOlder;
  cluster_.RunFor(Duration::Millis(200));
  cluster_.faults().Restart(older, {});
  EXPECT_EQ(MissingAfter(Duration::Seconds(32)), "");
}

TEST_F(BurstsTest, AllGetEachEventAt20PerCentLoss) {
  Add(12);
  Start();
  cluster_.network().SetLoss(200'000);
  Burst(0, 5 * kShare);
  EXPECT_EQ(MissingAfter(Duration::Seconds(9)), "") << "before any event is 10 s old";
}

// Several members relay bundles to the slow host, together enough to fill a queue of 2 s.
TEST_F(BurstsTest, ASlowLinkWithAShortQueueInALargerClusterCausesNoSuspicion) {
  const LinkRate thin = {250'000, 25'000};
  cluster_.network().SetHostRate(Add(24, kDefaultShare), thin, thin);
  Start();
  Burst(0, kDefaultShare + 2'000);
  EXPECT_EQ(MissingAfter(Duration::Seconds(60)), "");
  ExpectNoSuspicion();
}

// 2 Mbit/s. The parameter is the queue: 100 ms, or 2 s.
class ThinLinkTest : public BurstsTest, public ::testing::WithParamInterface<uint64_t> {
 protected:
  void ExpectAQuietBurst() {
    Start();
    Burst(0, kDefaultShare + 2'000);
    EXPECT_EQ(MissingAfter(Duration::Seconds(60)), "");
    EXPECT_GT(cluster_.network().counts().queued, 0u);
    ExpectNoSuspicion();
  }

  const LinkRate thin_ = {250'000, GetParam()};
};

TEST_P(ThinLinkTest, AtTheSenderCausesNoSuspicion) {
  Add(6, kDefaultShare);
  cluster_.network().SetHostRate(0, thin_, thin_);
  ExpectAQuietBurst();
}

TEST_P(ThinLinkTest, AtAReceiverCausesNoSuspicion) {
  cluster_.network().SetHostRate(Add(6, kDefaultShare), thin_, thin_);
  ExpectAQuietBurst();
}

TEST_P(ThinLinkTest, BetweenZonesCausesNoSuspicion) {
  Add(12, kDefaultShare);
  for (int host = 0; host < 12; ++host) cluster_.PlaceInZone(host, host % 3);
  cluster_.network().SetLinks(Duration::Millis(40), thin_);
  ExpectAQuietBurst();
}

INSTANTIATE_TEST_SUITE_P(QueueBytes, ThinLinkTest, ::testing::Values(25'000, 500'000),
                         ::testing::PrintToStringParamName());

// The network neither loses nor reorders datagrams, so no retransmission is necessary.
class BurstCostTest : public BurstsTest {
 protected:
  static constexpr size_t kFragment = core::events::kFragmentBytes;
  static constexpr size_t kBundle = core::events::kBundleBytesMax;

  BurstCostTest() : BurstsTest(Config()) {}
  static ClusterConfig Config() {
    ClusterConfig config;
    config.network.latency = LatencyModel::Uniform(Duration::Millis(1), Duration::Millis(1));
    return config;
  }

  // Sends a burst from each of the first `senders` hosts. Returns the number of all datagrams,
  // including acknowledgements and probes, as a multiple of those that the data fills.
  double Cost(size_t events, size_t bytes, int senders = 1) {
    const uint64_t before = cluster_.network().counts().datagrams;
    for (int host = 0; host < senders; ++host) Burst(host, events, bytes);
    EXPECT_EQ(MissingAfter(Duration::Seconds(60)), "");
    cluster_.RunFor(Duration::Millis(100));  // duplicates can follow the last event
    const size_t necessary = Audience::NecessaryDatagrams(events, bytes);
    return static_cast<double>(cluster_.network().counts().datagrams - before) /
           static_cast<double>(necessary * (cluster_.size() - 1)) / senders;
  }
};

TEST_F(BurstCostTest, EventsOfAnySizeNeedAtMostOneAndAHalfTimesTheirDataDatagrams) {
  std::vector<size_t> sizes;
  for (size_t bytes = 16; bytes <= UserEvent::kPayloadBytesMax; bytes *= 2) sizes.push_back(bytes);
  // Above these sizes, fewer events share a bundle, or an event needs another round trip.
  for (const size_t limit : {kFragment, kBundle / 4, kBundle / 3, kBundle / 2, kBundle,
                             12 * kFragment, 28 * kFragment, 60 * kFragment}) {
    sizes.insert(sizes.end(), {limit - 40, limit - 20, limit - 6, limit + 1});
  }
  Add(3, kDefaultShare);
  Start();
  for (const size_t bytes : sizes) EXPECT_LE(Cost(70 + 100'000 / bytes, bytes), 1.5) << bytes;
}

TEST_F(BurstCostTest, TheLimitHoldsIfMembersForwardTheLongEventsOfSeveralSenders) {
  Add(12, kDefaultShare);
  Start();
  for (const size_t bytes : {4'096u, 8'192u}) EXPECT_LE(Cost(50, bytes, 4), 1.5) << bytes;
}

TEST_F(BurstCostTest, TheLimitHoldsBetweenZones) {
  Add(6, kDefaultShare);
  for (int host = 0; host < 6; ++host) cluster_.PlaceInZone(host, host % 3);
  cluster_.network().SetLinks(Duration::Millis(40));
  Start();
  for (const size_t bytes : {4'096u, 8'192u}) EXPECT_LE(Cost(200, bytes), 1.5) << bytes;
}

// A flight to a dead member lasts for at least 80 ms.
TEST_F(BurstCostTest, AnUndetectedCrashDoesNotDelayLongEventsForOtherMembers) {
  Add(3, kDefaultShare);
  Start();
  cluster_.faults().Crash(2);
  Burst(0, 360, 4'096);
  EXPECT_EQ(MissingAfter(Duration::Millis(60)), "");
}

TEST_F(BurstCostTest, SlowMembersDoNotDelayLongEventsForOtherMembers) {
  const LinkRate thin = {125'000, 100'000};  // The last events expire in the backlog.
  Add(4, kDefaultShare);
  for (const int host : {2, 3}) cluster_.network().SetHostRate(host, thin, thin);
  Start();
  Burst(0, 120, 16'000);
  cluster_.RunFor(Duration::Millis(100));
  EXPECT_EQ(audience_.seen(1, 0).events, 120u);
  EXPECT_EQ(MissingAfter(Duration::Seconds(40)), "");
}

TEST_F(BurstCostTest, ASlowRelayDoesNotDelayLongEventsForItsZone) {
  const LinkRate thin = {250'000, 500'000};
  Add(4, kDefaultShare);
  for (int host = 0; host < 4; ++host) cluster_.PlaceInZone(host, host % 2);
  cluster_.network().SetLinks(Duration::Millis(1));
  cluster_.network().SetHostRate(3, thin, thin);
  Start();
  Burst(0, 120, 16'000);
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(audience_.seen(1, 0).events, 120u);
}

TEST_F(BurstCostTest, ALongerRoundTripIsNotMistakenForCongestion) {
  Add(2, kDefaultShare);
  cluster_.network().SetHostDelay(1, Duration::Millis(75), Duration::Millis(75));
  Start();
  cluster_.network().SetHostDelay(1, Duration::Millis(100), Duration::Millis(100));
  Burst(0, 30, 60'000);
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
}

// One such event needs four and a half round trips.
TEST_F(BurstCostTest, ThirtyLongEventsReachADistantMemberInSixRoundTrips) {
  Add(3, kDefaultShare);
  cluster_.network().SetHostDelay(2, Duration::Millis(20), Duration::Millis(20));
  Start();
  Burst(0, 30, 65'000);
  EXPECT_EQ(MissingAfter(Duration::Millis(42) * 6), "");
}

// The receivers request events that are still in the sender's queue.
TEST_F(BurstCostTest, LongEventsCrossASlowLinkOnlyOnce) {
  const LinkRate thin = {250'000, 500'000};
  Add(3, kDefaultShare);
  cluster_.network().SetHostRate(0, thin, thin);
  Start();
  Burst(0, 20, 65'000);
  EXPECT_EQ(MissingAfter(Duration::Seconds(60)), "");
  EXPECT_LT(cluster_.network().counts().datagram_bytes, 2 * 20 * 65'000u * 3 / 2);
  ExpectNoSuspicion();
}

TEST_F(BurstCostTest, TheStartOfABurstDoesNotOverflowTheQueueOfASlowLink) {
  const LinkRate thin = {250'000, 90'000};
  cluster_.network().SetHostRate(Add(2, kDefaultShare), thin, thin);
  Start();
  Burst(0, 46, 32'000);
  EXPECT_EQ(MissingAfter(Duration::Seconds(60)), "");
  EXPECT_EQ(cluster_.network().counts().tail_drops, 0u);
}

class RandomBurstTest : public BurstsTest, public ::testing::WithParamInterface<int> {
 protected:
  RandomBurstTest() : BurstsTest(Config()) {}
  static ClusterConfig Config() {
    ClusterConfig config;
    config.seed = static_cast<uint64_t>(GetParam());
    config.check_processes = true;
    return config;
  }
};

TEST_P(RandomBurstTest, EventsOfMixedSizesArriveInOrderDespiteFaults) {
  Rng rng(Config().seed);
  const int last = Add(static_cast<int>(rng.Between(4, 12)), kDefaultShare);
  const LinkRate thin = {static_cast<uint64_t>(rng.Between(100'000, 500'000)), 50'000};
  if (rng.Chance(1, 3)) cluster_.network().SetHostRate(2, thin, thin);
  if (rng.Chance(1, 3)) {
    for (int host = 0; host <= last; ++host) cluster_.PlaceInZone(host, host % 2);
    cluster_.network().SetLinks(Duration::Millis(20));
  }
  Start();
  cluster_.network().SetLoss(rng.Chance(1, 2) ? 100'000 : 0);
  for (int round = 0; round < 4; ++round) {
    Burst(round % 2, 1 + rng.Below(50), 16 + rng.Below(rng.Chance(1, 2) ? 2'000 : 10'000));
    cluster_.RunFor(Duration::Millis(rng.Between(1, 20)));
    if (round == 1 && rng.Chance(1, 2)) cluster_.faults().Crash(last);
  }
  const int paused = static_cast<int>(rng.Below(3));
  cluster_.faults().Pause(paused);
  cluster_.RunFor(Duration::Seconds(rng.Between(0, 12)));
  cluster_.faults().Resume(paused);
  cluster_.network().SetLoss(0);
  EXPECT_EQ(MissingAfter(Duration::Seconds(120)), "");
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomBurstTest, ::testing::Range(1, 13));

}  // namespace
}  // namespace muster::sim
