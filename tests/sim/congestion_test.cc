// Long events on links that are shared, slow or unsteady.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"
#include "tests/sim/audience.h"

namespace muster::sim {
namespace {

constexpr LinkRate k256Kbit = {32'000, 64'000};  // with a queue of 2 s
constexpr LinkRate k1Mbit = {125'000, 125'000};
constexpr LinkRate k2Mbit = {250'000, 500'000};

// The parameter is the seed.
class CongestionTest : public ::testing::TestWithParam<uint64_t> {
 protected:
  enum class Site { kZone, kUntagged };

  explicit CongestionTest(LatencyModel latency = {}) : cluster_(Config(latency)) {}
  static ClusterConfig Config(LatencyModel latency) {
    ClusterConfig config;
    config.seed = GetParam();
    config.network.latency = latency;
    return config;
  }

  // The last `remote` hosts are behind a link with this rate and round trip.
  void Start(int hosts, int remote, Site site, const LinkRate& rate,
             Duration round_trip = Duration::Millis(40)) {
    for (int host = 0; host < hosts; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      const int zone = host < hosts - remote ? 0 : 1;
      cluster_.network().SetZone(host, zone);
      if (site == Site::kZone) cluster_.PlaceInZone(host, zone);
    }
    cluster_.network().SetLinks(round_trip / 2, rate);
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(20));
  }
  // Returns the milliseconds until all hosts have the burst.
  int64_t Deliver(int sender, size_t events, size_t bytes) {
    const TimePoint start = cluster_.now();
    cluster_.bursts().Send(sender, audience_.Next(sender, events, bytes));
    cluster_.RunUntil([&] { return audience_.IsAtTheEnd(); }, Duration::Seconds(60));
    const int64_t millis = (cluster_.now() - start).millis();
    cluster_.RunFor(Duration::Seconds(5));
    EXPECT_EQ(audience_.Missing() + audience_.Faults(), "");
    return millis;
  }
  // The average of several such bursts.
  int64_t DeliverOften(size_t events, size_t bytes) {
    int64_t millis = 0;
    for (int burst = 0; burst < 5; ++burst) millis += Deliver(0, events, bytes);
    return millis / 5;
  }
  // Host 0 sends 400 kB/s for 20 s, and meanwhile the link gets this round trip. Returns the
  // milliseconds by which the last event is late.
  int64_t Stream(size_t bytes, Duration round_trip, Duration change_after = Duration::Seconds(2)) {
    const auto events = static_cast<int64_t>(8'000'000 / bytes);
    const TimePoint start = cluster_.now();
    const Duration length = Duration::Seconds(20);
    for (int64_t event = 0; event < events; ++event) {
      if (length * event / events >= change_after) cluster_.network().SetLinks(round_trip / 2);
      if (!cluster_.RunUntil([&] { return cluster_.bursts().unsent(0) == 0; },
                             Duration::Seconds(30)))
        return Duration::Max().millis();
      cluster_.bursts().Send(0, audience_.Next(0, 1, bytes));
      cluster_.RunFor(std::max(start + length * (event + 1) / events - cluster_.now(), Duration()));
    }
    cluster_.RunUntil([&] { return audience_.IsAtTheEnd(); }, Duration::Seconds(60));
    EXPECT_EQ(audience_.Missing() + audience_.Faults(), "");
    return (cluster_.now() - start - length).millis();
  }
  // Host 1 sends five small events, one after another, and waits for the receipts of all hosts.
  // Returns the longest wait in milliseconds.
  int64_t SlowestReceipt() {
    bool is_confirmed = false;
    cluster_.events().SetListener([&](int, const core::EventReport& report) {
      if (report.kind == core::EventReport::Kind::kReceipts) is_confirmed = report.missing.empty();
    });
    Duration slowest;
    for (int event = 0; event < 5; ++event) {
      cluster_.RunFor(Duration::Millis(300));
      core::events::Draft draft = audience_.Next(1, 1).front();
      draft.receipts = cluster_.size();
      draft.patience = Duration::Seconds(5);
      is_confirmed = false;
      const TimePoint start = cluster_.now();
      EXPECT_TRUE(cluster_.events().Send(1, draft).status.ok());
      cluster_.RunUntil([&] { return is_confirmed; }, draft.patience);
      slowest = std::max(slowest, cluster_.now() - start);
    }
    cluster_.events().SetListener(nullptr);
    return slowest.millis();
  }
  // Host 0 sends an event at each interval, unless `parallel` of them wait for the receipts of all
  // hosts. Returns the milliseconds until the last receipt.
  int64_t SendWithReceipts(int events, size_t bytes, int parallel,
                           Duration interval = Duration::Millis(10)) {
    int waiting = 0;
    cluster_.events().SetListener([&](int, const core::EventReport& report) {
      if (report.kind != core::EventReport::Kind::kReceipts) return;
      EXPECT_TRUE(report.missing.empty());
      --waiting;
    });
    const TimePoint start = cluster_.now();
    for (int event = 1; event <= events; ++event) {
      core::events::Draft draft = audience_.Next(0, 1, bytes).front();
      draft.receipts = cluster_.size();
      draft.patience = Duration::Seconds(5);
      ++waiting;
      EXPECT_TRUE(cluster_.events().Send(0, draft).status.ok());
      cluster_.RunFor(interval);
      const int limit = event < events ? parallel : 1;
      cluster_.RunUntil([&] { return waiting < limit; }, draft.patience, Duration::Millis(1));
    }
    cluster_.events().SetListener(nullptr);
    return (cluster_.now() - start).millis();
  }
  // After the delay, this host neither sends nor receives for half a second.
  void BeginOutage(int host, Duration delay = Duration()) {
    const TimePoint begin = cluster_.now() + delay;
    cluster_.network().SetFilter([=, this](int from, int to, Transports, std::string_view) {
      const Duration since = cluster_.now() - begin;
      return (from == host || to == host) && since >= Duration() && since < Duration::Millis(500);
    });
  }
  uint64_t Suspicions() const {
    uint64_t suspicions = 0;
    for (int host = 0; host < static_cast<int>(cluster_.size()); ++host)
      suspicions += cluster_.node(host).stats().suspicions;
    return suspicions;
  }

  Cluster cluster_;
  Audience audience_{&cluster_};
};

INSTANTIATE_TEST_SUITE_P(Seeds, CongestionTest, ::testing::Values(1, 2, 3));

// One copy needs 2.7 s.
TEST_P(CongestionTest, ABurstLeavesASlowZoneOnlyOnce) {
  Start(8, 1, Site::kZone, k1Mbit);
  EXPECT_LE(Deliver(7, 10, 30'000), 4'000);
  EXPECT_EQ(Suspicions(), 0u);
}

// Three copies need 10 s.
TEST_P(CongestionTest, MembersThatShareASlowLinkStayAlive) {
  Start(8, 3, Site::kUntagged, k256Kbit);
  EXPECT_LE(Deliver(0, 15, 6'500), 16'000);
  for (int host = 0; host < 8; ++host) EXPECT_EQ(cluster_.node(host).stats().verdicts, 0u);
}

// Three copies need 5.3 s.
TEST_P(CongestionTest, ManyForwardingMembersDoNotFloodASharedLink) {
  Start(30, 3, Site::kUntagged, k1Mbit);
  EXPECT_LE(Deliver(0, 30, 6'500), 12'000);
  EXPECT_EQ(Suspicions(), 0u);
}

// The first burst overflows the queue, and the slow member pulls the rest.
TEST_P(CongestionTest, PullsDoNotLetTheNextBurstOverflowTheLinkAgain) {
  Start(3, 1, Site::kUntagged, k256Kbit);
  Deliver(0, 80, 2'000);
  const uint64_t drops = cluster_.network().counts().tail_drops;
  ASSERT_GT(drops, 0u);
  Deliver(0, 80, 2'000);
  EXPECT_LT(cluster_.network().counts().tail_drops - drops, drops / 2);
}

// One copy of the small events needs 0.9 s, and the sender has to send two.
TEST_P(CongestionTest, LongEventsDoNotLetTheNextBundlesOverflowTheLink) {
  Start(3, 1, Site::kUntagged, {250'000, 25'000});
  int64_t millis = 0;
  for (int round = 0; round < 4; ++round) {
    Deliver(2, 30, 30'000);
    millis += Deliver(2, 2'000, 100);
  }
  EXPECT_LE(millis / 4, 2'500);
}

// The burst has about 1,000 fragments, and the queue holds 11.
TEST_P(CongestionTest, AShortQueueDropsFewerFragmentsThanItDelivers) {
  Start(2, 1, Site::kUntagged, {375'000, 11'250});
  EXPECT_LE(Deliver(0, 15, 60'000), 10'000);
  EXPECT_LT(cluster_.network().counts().tail_drops, 1'000u);
}

// The queue holds 7 fragments, and the link 110 in each round trip. 1.0.0 needs 2.6 s.
TEST_P(CongestionTest, AShortQueueOnAFastLinkGetsShortBursts) {
  Start(2, 1, Site::kUntagged, {2'500'000, 6'500});
  EXPECT_LE(DeliverOften(15, 60'000), 2'600);
}

// The short last fragment of a bundle often fits into the full queue. 1.0.0 needs 5.9 s.
TEST_P(CongestionTest, AShortQueueIsNotMistakenForReordering) {
  Start(2, 1, Site::kUntagged, {625'000, 6'500}, Duration::Millis(150));
  EXPECT_LE(DeliverOften(400, 1'000), 5'900);
}

TEST_P(CongestionTest, ACatchUpOnAFastLinkDoesNotSlowTheNextBurst) {
  Start(2, 1, Site::kUntagged, {});
  const int64_t before = Deliver(0, 5'000, 200);
  cluster_.faults().Crash(1);
  cluster_.bursts().Send(0, audience_.Next(0, 60, 5'000));
  cluster_.RunFor(Duration::Seconds(3));
  cluster_.faults().Restart(1, {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return audience_.IsAtTheEnd(); }, Duration::Seconds(30)));
  EXPECT_LE(Deliver(0, 5'000, 200), before);
}

TEST_P(CongestionTest, LongEventsDoNotSlowTheNextBurstToADistantMember) {
  Start(12, 3, Site::kUntagged, {}, Duration::Millis(80));
  Deliver(0, 80, 5'000);
  EXPECT_LE(Deliver(0, 2'000, 100), 500);
}

// The responses of the near members keep the hop time short.
TEST_P(CongestionTest, BundlesWaitForTheRoundTripOfADistantMember) {
  Start(5, 2, Site::kUntagged, {}, Duration::Millis(150));
  for (int i = 0; i < 5; ++i) Deliver(0, 1, 30'000);
  EXPECT_LE(Deliver(0, 2'000, 100), 1'000);
}

TEST_P(CongestionTest, ACrashedDistantMemberDoesNotStallABurst) {
  Start(8, 1, Site::kUntagged, {}, Duration::Millis(150));
  Deliver(0, 30, 8'000);
  cluster_.faults().Crash(7);
  EXPECT_LE(Deliver(0, 5'000, 100), 600);
}

TEST_P(CongestionTest, ASingleLongEventDoesNotSlowALaterBurstToADistantMember) {
  Start(4, 1, Site::kUntagged, {}, Duration::Millis(150));
  Deliver(0, 1, 60'000);
  for (int event = 0; event < 30; ++event) Deliver(0, 1, 100);
  EXPECT_LE(Deliver(0, 5'000, 100), 1'500);
}

TEST_P(CongestionTest, ADistantMemberDoesNotDelayARetransmissionToANearOne) {
  Start(4, 1, Site::kUntagged, {}, Duration::Millis(150));
  Deliver(0, 200, 5'000);
  cluster_.network().SetHostLoss(1, 0, 1'000'000);
  cluster_.bursts().Send(0, audience_.Next(0, 1));
  cluster_.RunFor(Duration::Millis(5));
  ASSERT_EQ(audience_.seen(1, 0).events, 200u);
  ASSERT_GT(cluster_.network().counts().lost, 0u);
  cluster_.network().SetHostLoss(1, 0, 0);
  cluster_.RunFor(Duration::Millis(25));
  EXPECT_EQ(audience_.seen(1, 0).events, 201u);
}

// The member is marked failed after more than 4 s.
TEST_P(CongestionTest, ABurstToADistantMemberDoesNotWaitUntilACrashedNearOneHasFailed) {
  Start(4, 1, Site::kUntagged, {}, Duration::Millis(150));
  Deliver(0, 200, 5'000);
  cluster_.faults().Crash(1);
  EXPECT_LE(Deliver(0, 5'000, 100), 4'000);
}

TEST_P(CongestionTest, ABurstAdaptsToALongerRoute) {
  Start(8, 4, Site::kZone, {});
  cluster_.network().SetLinks(Duration::Millis(200));
  EXPECT_LE(Deliver(0, 30, 30'000), 5'000);
}

// 1.0.0 needs 2.7 s.
TEST_P(CongestionTest, AShortBurstGrowsQuicklyOnALongerRoute) {
  Start(3, 1, Site::kZone, {});
  cluster_.network().SetLinks(Duration::Millis(200));
  EXPECT_LE(Deliver(0, 30, 16'000), 2'700);
}

// Four fragments take 15 ms, so the new round trip is not exactly steady. 1.0.0 needs 5.6 s.
TEST_P(CongestionTest, ABurstAdaptsToALongerRouteOnASlowLink) {
  Start(2, 1, Site::kUntagged, k2Mbit);
  cluster_.network().SetLinks(Duration::Millis(200), k2Mbit);
  EXPECT_LE(Deliver(0, 20, 30'000), 6'500);
}

TEST_P(CongestionTest, AStreamAdaptsToARouteThatChangesInItsFirstSecond) {
  Start(3, 1, Site::kZone, {});
  EXPECT_LE(Stream(2'000, Duration::Millis(150), /*change_after=*/Duration::Millis(500)), 500);
}

// 57 events are in transit at a time.
TEST_P(CongestionTest, AStreamOfManyEventsKeepsUpWithADistantZone) {
  const Duration round_trip = Duration::Millis(283);
  Start(3, 1, Site::kZone, {}, round_trip);
  EXPECT_LE(Stream(2'000, round_trip), 1'000);
}

// The first events wait for the window. As bundles, only 48 of them could be in transit, not 60.
TEST_P(CongestionTest, AStreamOfManyEventsKeepsUpWithADistantMember) {
  const Duration round_trip = Duration::Millis(300);
  Start(2, 1, Site::kUntagged, {}, round_trip);
  EXPECT_LE(Stream(2'000, round_trip), 1'000);
}

TEST_P(CongestionTest, AStreamOfManyEventsAdaptsToALongerRoute) {
  Start(2, 1, Site::kUntagged, {}, Duration::Millis(150));
  EXPECT_LE(Stream(2'000, Duration::Millis(250)), 1'000);
}

// With only 4 bundles in transit, the second burst would take 3.3 s.
TEST_P(CongestionTest, BundlesAdaptToARouteThatBecameLongerSinceTheLastBurst) {
  Start(2, 1, Site::kUntagged, {});
  Deliver(0, 200, 100);
  cluster_.network().SetLinks(Duration::Millis(75));
  EXPECT_LE(Deliver(0, 5'000, 100), 2'700);
}

// Each event needs two round trips, so 39 are in transit at a time.
TEST_P(CongestionTest, AStreamOfLongerEventsKeepsUpWithADistantZone) {
  const Duration round_trip = Duration::Millis(390);
  Start(3, 1, Site::kZone, {}, round_trip);
  EXPECT_LE(Stream(8'000, round_trip), 1'000);
}

TEST_P(CongestionTest, AStreamAdaptsToAMuchLongerRoute) {
  Start(2, 1, Site::kUntagged, {});
  EXPECT_LE(Stream(8'000, Duration::Millis(300)), 1'000);
}

// This delay keeps the window at 32 fragments.
TEST_P(CongestionTest, AStreamAdaptsToASlightlyLongerRoute) {
  Start(2, 1, Site::kUntagged, {});
  EXPECT_LE(Stream(8'000, Duration::Millis(145)), 1'000);
}

// The additional delay equals the longest queue that a window aims at.
TEST_P(CongestionTest, AStreamToADistantZoneAdaptsToALongerRoute) {
  Start(3, 1, Site::kZone, {}, Duration::Millis(150));
  EXPECT_LE(Stream(8'000, Duration::Millis(349)), 1'000);
}

// The members that forward the events need a minute to see the new route in their probes. Each of
// them starts with a new window, so one event takes five round trips. 1.0.0 is usually 30 s late.
TEST_P(CongestionTest, AForwardedStreamAdaptsToALongerRoute) {
  Start(20, 3, Site::kUntagged, {});
  EXPECT_LE(Stream(30'000, Duration::Millis(320)), 5'000);
}

// The probes have only seen the quiet network.
TEST_P(CongestionTest, SuddenJitterIsNotMistakenForCongestion) {
  Start(2, 0, Site::kUntagged, {});
  cluster_.network().SetLatency(LatencyModel::Uniform(Duration::Millis(15), Duration::Millis(165)));
  EXPECT_LE(Deliver(0, 30, 60'000), 4'000);
}

// 1.0.0 needs 1 s.
TEST_P(CongestionTest, JitterThatKeepsTheOrderIsNotMistakenForCongestion) {
  cluster_.network().SetLinkJitter(Duration::Millis(80));
  Start(2, 1, Site::kUntagged, {}, Duration::Millis(10));
  EXPECT_LE(DeliverOften(30, 60'000), 1'100);
}

// 1.0.0 needs 1.8 s.
TEST_P(CongestionTest, HeavyJitterIsNotMistakenForCongestion) {
  cluster_.network().SetLinkJitter(Duration::Millis(150));
  Start(2, 1, Site::kUntagged, {}, Duration::Millis(10));
  EXPECT_LE(DeliverOften(30, 60'000), 1'850);
}

// 1.0.0 needs 1.6 s.
TEST_P(CongestionTest, ResponsesThatArriveTogetherDoNotOverflowAShortQueue) {
  cluster_.network().SetLinkJitter(Duration::Millis(50));
  Start(2, 1, Site::kUntagged, {1'250'000, 30'000});
  EXPECT_LE(DeliverOften(20, 30'000), 1'600);
}

// 1.0.0 needs 450 ms.
TEST_P(CongestionTest, ReorderingDoesNotHideTheQueueOfAZone) {
  cluster_.network().SetLinkJitter(Duration::Millis(25), Network::Order::kAny);
  Start(6, 3, Site::kZone, {2'500'000, 250'000});
  EXPECT_LE(DeliverOften(100, 4'000), 450);
}

// The link needs 2.8 s for the burst.
TEST_P(CongestionTest, JitterDoesNotHideASlowLink) {
  cluster_.network().SetLinkJitter(Duration::Millis(50));
  Start(2, 1, Site::kUntagged, k2Mbit);
  EXPECT_LE(Deliver(0, 20, 30'000), 4'000);
  EXPECT_EQ(Suspicions(), 0u);
}

// The first event needs 240 ms, which is longer than three hop times. One copy needs 2.8 s.
TEST_P(CongestionTest, ABurstWaitsForTheFirstResponseOfASlowZoneNearby) {
  Start(8, 4, Site::kZone, k256Kbit, Duration::Millis(20));
  EXPECT_LE(Deliver(0, 12, 6'500), 10'000);
}

// Each event passes a queue of about 130 ms, and the question for its receipt follows it closely.
TEST_P(CongestionTest, AReceiptBesideABurstTakesOneRoundTrip) {
  Start(3, 1, Site::kUntagged, k2Mbit);
  cluster_.bursts().Send(0, audience_.Next(0, 60, 16'000));
  EXPECT_LE(SlowestReceipt(), 250);
}

// The queue is over ten times the round trip of the probes, so all tries of a question time out.
TEST_P(CongestionTest, AReceiptFromANearMemberDoesNotWaitForTheEndOfABurst) {
  Start(8, 2, Site::kUntagged, {64'000, 64'000}, Duration::Millis(10));
  cluster_.bursts().Send(0, audience_.Next(0, 20, 5'000));
  EXPECT_LE(SlowestReceipt(), 800);
}

// 1.0.0 needs 56 ms for each event.
TEST_P(CongestionTest, RepeatedQuestionsForAReceiptRepairLoss) {
  Start(5, 0, Site::kUntagged, {});
  cluster_.network().SetLoss(200'000);
  EXPECT_LE(SendWithReceipts(200, 60'000, 1) / 200, 60);
}

// The link cannot carry 100 events per second with their receipts. 1.0.0 needs 2.4 to 3.6 s.
TEST_P(CongestionTest, ManyParallelReceiptsDoNotCauseASuspicion) {
  Start(4, 2, Site::kUntagged, {32'000, 32'000});
  EXPECT_LE(SendWithReceipts(135, 10, 45), 3'600);
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Suspicions(), 0u);
}

// 1.0.0 needs 9 s, and has 30 suspicions.
TEST_P(CongestionTest, ManyParallelReceiptsOfManyMembersDoNotCauseASuspicion) {
  Start(16, 3, Site::kZone, {32'000, 32'000});
  EXPECT_LE(SendWithReceipts(135, 10, 45), 5'000);
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Suspicions(), 0u);
}

// 1.0.0 needs 0.16 s. A question that is not repeated would wait for 1 s.
TEST_P(CongestionTest, ManyParallelReceiptsRepairLoss) {
  Start(5, 0, Site::kUntagged, {});
  cluster_.network().SetLoss(200'000);
  EXPECT_LE(SendWithReceipts(135, 10, 60, /*interval=*/Duration()), 400);
}

// Repeated questions must not fill the link. 1.0.0 needs 5 s on average, or times out.
TEST_P(CongestionTest, ManyParallelReceiptsRecoverFromAnOutageOfASlowLink) {
  Start(5, 1, Site::kUntagged, k256Kbit, Duration::Millis(1));
  BeginOutage(4);
  EXPECT_LE(SendWithReceipts(64, 20, 64, Duration::Millis(5)), 2'500);
}

// One copy needs 0.6 s. 1.0.0 needs 5 s.
TEST_P(CongestionTest, QuestionsForReceiptsLeaveRoomForTheEventsAfterAnOutage) {
  Start(5, 1, Site::kUntagged, k256Kbit, Duration::Millis(1));
  BeginOutage(4);
  EXPECT_LE(SendWithReceipts(4, 4'000, 4, Duration::Millis(5)), 3'000);
}

// 1.0.0 needs 48 ms.
TEST_P(CongestionTest, OverlappingQuestionsToANearMemberRepairLoss) {
  Start(8, 0, Site::kUntagged, {});
  cluster_.network().SetLoss(100'000);
  int64_t millis = 0;
  for (int round = 0; round < 60; ++round) millis += SendWithReceipts(32, 20, 32, Duration());
  EXPECT_LE(millis / 60, 52);
}

// The events arrive, but their receipts do not. 1.0.0 needs 40 to 100 ms after the outage.
TEST_P(CongestionTest, ParallelReceiptsOnALongRouteFollowAnOutageWithoutDelay) {
  Start(5, 2, Site::kZone, {});
  BeginOutage(4, /*delay=*/Duration::Millis(30));
  EXPECT_LE(SendWithReceipts(32, 20, 32, Duration()), 630);
}

// 1.0.0 needs 46 ms.
TEST_P(CongestionTest, PullsRepairLossBeforeTheTimeout) {
  Start(5, 0, Site::kUntagged, {});
  cluster_.network().SetLoss(100'000);
  int64_t millis = 0;
  for (int round = 0; round < 8; ++round) millis += DeliverOften(100, 4'000);
  EXPECT_LE(millis / 8, 50);
}

// One copy needs 0.2 s, and the queue holds half of it. 1.0.0 needs 0.35 s.
TEST_P(CongestionTest, TheWindowsOfAZoneShareItsLink) {
  Start(12, 6, Site::kZone, {2'500'000, 250'000});
  EXPECT_LE(DeliverOften(100, 4'000), 350);
}

// 1.0.0 needs 1,170 ms. A flight that moves to another relay starts again.
TEST_P(CongestionTest, TheQueueOfAZoneIsNotMistakenForASlowRelay) {
  Start(12, 6, Site::kZone, {625'000, 250'000}, Duration::Millis(10));
  EXPECT_LE(DeliverOften(20, 30'000), 1'170);
}

// The queue holds 20 ms. 1.0.0 needs 1.8 s.
TEST_P(CongestionTest, ALostResponseBlocksLittleOfTheWindow) {
  cluster_.network().SetLinkJitter(Duration::Millis(10));
  Start(4, 2, Site::kZone, {2'500'000, 50'000});
  EXPECT_LE(DeliverOften(30, 60'000), 1'700);
}

// Of every six data datagrams, three are lost. Waiting for them to arrive late would take 10.7 s.
TEST_P(CongestionTest, LossInShortBurstsOfALargeValueIsNotMistakenForReordering) {
  Start(2, 1, Site::kZone, {});
  int datagrams = 0;
  cluster_.network().SetFilter([&](int, int, Transports, std::string_view bytes) {
    return bytes.size() > 500 && datagrams++ % 6 < 3;
  });
  bool has_arrived = false;
  cluster_.events().SetListener([&](int host, const core::EventReport& report) {
    has_arrived |= host == 1 && report.event && report.event->name == "config";
  });
  core::events::Draft value;
  value.name = "config";
  value.key = "k";
  value.is_retained = true;
  value.payload = std::string(200'000, 'a');
  const TimePoint start = cluster_.now();
  ASSERT_TRUE(cluster_.events().Send(0, value).status.ok());
  cluster_.RunUntil([&] { return has_arrived; }, Duration::Seconds(120));
  EXPECT_LE((cluster_.now() - start).millis(), 9'000);
  cluster_.events().SetListener(nullptr);
  cluster_.network().SetFilter(nullptr);
}

// The values need 3.3 s.
TEST_P(CongestionTest, ANewMemberFetchesManyValuesWithoutASuspicion) {
  constexpr size_t kValues = 60;
  constexpr int kRemote = 7;
  std::set<std::string> keys;
  cluster_.events().SetListener([&](int host, const core::EventReport& report) {
    if (host == kRemote && report.event && report.event->name == "config")
      keys.insert(report.event->key);
  });
  Start(kRemote, 0, Site::kUntagged, k256Kbit);
  for (size_t i = 0; i < kValues; ++i) {
    core::events::Draft value;
    value.name = "config";
    value.key = std::to_string(i);
    value.is_retained = true;
    value.payload = std::string(1'500, 'a');
    ASSERT_TRUE(cluster_.events().Send(static_cast<int>(i) % kRemote, value).status.ok());
  }
  cluster_.RunFor(Duration::Seconds(15));

  cluster_.AddHost("remote");
  cluster_.config(kRemote).seeds = {DefaultAddress(0)};
  cluster_.network().SetZone(kRemote, 1);
  cluster_.Start(kRemote);
  EXPECT_TRUE(cluster_.RunUntil([&] { return keys.size() == kValues; }, Duration::Seconds(7)));
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Suspicions(), 0u);
}

class JitterTest : public CongestionTest {
 protected:
  JitterTest() : CongestionTest(LatencyModel::Uniform(Duration::Millis(1), Duration::Millis(40))) {}
};

INSTANTIATE_TEST_SUITE_P(Seeds, JitterTest, ::testing::Values(1, 2, 3));

TEST_P(JitterTest, JitterIsNotMistakenForCongestion) {
  Start(3, 0, Site::kUntagged, {});
  EXPECT_LE(Deliver(0, 30, 30'000), 500);
}

}  // namespace
}  // namespace muster::sim
