// User events in a cluster of several zones, with 40 ms between them.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/user_event.h"
#include "src/sim/cluster.h"
#include "tests/sim/audience.h"

namespace muster::sim {
namespace {

class ZonesTest : public ::testing::Test {
 protected:
  static constexpr Duration kOneWay = Duration::Millis(40);
  static constexpr size_t kKiB = 1'024;

  static ClusterConfig Config() {
    ClusterConfig config;
    config.record_events = false;
    config.watched_observers_max = 0;
    return config;
  }
  // Host h is in zone h % zones.
  void Add(int members, int zones = 3) {
    for (int host = 0; host < members; ++host) {
      cluster_.PlaceInZone(cluster_.AddHost("n" + std::to_string(host + 1)), host % zones);
    }
    cluster_.network().SetLinks(kOneWay);
  }
  // Starts the cluster, and waits until the members have measured their round trips.
  void Start() {
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(10));
  }
  void Send(int host, size_t bytes) {
    core::events::Draft draft = std::move(audience_.Next(host, 1, bytes)[0]);
    draft.is_retained = bytes > UserEvent::kPayloadBytesMax;
    draft.key = "key";
    EXPECT_TRUE(cluster_.events().Send(host, std::move(draft)).status.ok());
  }
  // Three hosts each send a small event, one of many datagrams, and a burst.
  void SendAllKinds() {
    for (const int host : {0, 1, 2}) {
      Send(host, 100);
      Send(host, 20 * kKiB);
      cluster_.bursts().Send(host, audience_.Next(host, 100));
    }
  }
  // Waits at most `limit` for delivery, and returns the events that running hosts still lack.
  std::string MissingAfter(Duration limit) {
    cluster_.RunUntil([this] { return audience_.IsAtTheEnd(); }, limit);
    return audience_.Missing();
  }
  // Runs for `span`, and returns the bytes sent between zones during that time.
  int64_t Crossing(Duration span) {
    const uint64_t before = cluster_.network().counts().bytes_between_zones;
    cluster_.RunFor(span);
    return static_cast<int64_t>(cluster_.network().counts().bytes_between_zones - before);
  }
  void TearDown() override { EXPECT_EQ(audience_.Faults(), ""); }

  Cluster cluster_{Config()};
  Audience audience_{&cluster_};
};

TEST_F(ZonesTest, AnEventOfOneKiBCausesAtMost30KBOfCrossZoneTraffic) {
  constexpr int kMoments = 10;
  // Long enough for repairs, and not a multiple of the probe period, so that the timing varies.
  constexpr Duration kEach = Duration::Millis(2'430);
  Add(300);
  Start();
  int64_t extra = -Crossing(kEach * kMoments);
  for (int i = 0; i < kMoments; ++i) {
    Send(i * 29, kKiB);
    extra += Crossing(kOneWay * 10);
    EXPECT_EQ(audience_.Missing(), "") << i;
    extra += Crossing(kEach - kOneWay * 10);
  }
  RecordProperty("bytes", static_cast<int>(extra / kMoments));
  EXPECT_LE(extra / kMoments, 30'000);
}

TEST_F(ZonesTest, AValueOfOneMiBCausesAtMost5MBOfCrossZoneTraffic) {
  constexpr Duration kSpan = Duration::Seconds(12);
  Add(300);
  Start();
  const int64_t at_rest = Crossing(kSpan);
  Send(0, UserEvent::kValueBytesMax);
  const int64_t extra = Crossing(kSpan) - at_rest;
  RecordProperty("bytes", static_cast<int>(extra));
  EXPECT_LE(extra, 5'000'000);
  EXPECT_EQ(audience_.Missing(), "");
}

TEST_F(ZonesTest, ABurstCrossesEachLinkAboutOnce) {
  constexpr Duration kSpan = Duration::Seconds(3);
  constexpr int64_t kEvents = 2'000;
  Add(60);
  Start();
  const int64_t at_rest = Crossing(kSpan);
  cluster_.bursts().Send(0, audience_.Next(0, kEvents, 100));
  const int64_t extra = Crossing(kSpan) - at_rest;
  RecordProperty("bytes", static_cast<int>(extra));
  EXPECT_LE(extra, 2 * (2 * kEvents * 100)) << "twice the payloads, to two far zones";
  EXPECT_EQ(audience_.Missing(), "");
}

TEST_F(ZonesTest, AllGetEachEventAtTenPerCentLoss) {
  Add(60);
  Start();
  cluster_.network().SetLoss(100'000);
  SendAllKinds();
  EXPECT_EQ(MissingAfter(Duration::Seconds(5)), "");
}

TEST_F(ZonesTest, UndetectedHostFailuresDoNotStopEventsFromReachingTheirZone) {
  Add(30);
  Start();
  // Eight of the ten hosts of one zone, and two of each other zone.
  for (const int host : {4, 7, 10, 13, 16, 19, 22, 25, 3, 6, 5, 8})
    cluster_.faults().PowerOff(host);
  SendAllKinds();
  EXPECT_EQ(MissingAfter(Duration::Seconds(3)), "") << "before they are failed";
}

TEST_F(ZonesTest, BothSidesCatchUpAfterAZoneWasPartitioned) {
  Add(30);
  Start();
  std::vector<std::vector<int>> sides(2);
  for (int host = 0; host < 30; ++host) sides[host % 3 == 0 ? 0 : 1].push_back(host);
  for (const int seconds : {2, 20}) {
    cluster_.network().Partition(sides);
    SendAllKinds();
    cluster_.RunFor(Duration::Seconds(seconds));
    cluster_.network().HealAll();
    EXPECT_EQ(MissingAfter(Duration::Seconds(10)), "") << seconds;
  }
}

TEST_F(ZonesTest, MembersWithoutAZoneSendAndGetEachEvent) {
  Add(30);
  for (int host = 0; host < 30; host += 4) cluster_.config(host).tags.clear();
  Start();
  SendAllKinds();
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
}

TEST_F(ZonesTest, AMemberThatChangesItsZoneMissesNothing) {
  Add(30);
  Start();
  ASSERT_TRUE(cluster_.SetTags(4, {{"zone", "z2"}}).ok());
  ASSERT_TRUE(cluster_.SetTags(5, {{"zone", "new"}}).ok());
  SendAllKinds();
  EXPECT_EQ(MissingAfter(Duration::Seconds(3)), "");
}

TEST_F(ZonesTest, AllGetEachEventInMoreThan16Zones) {
  Add(60, 20);
  Start();
  SendAllKinds();
  EXPECT_EQ(MissingAfter(Duration::Seconds(2)), "");
}

TEST_F(ZonesTest, OlderMembersSendAndGetEachEvent) {
  Add(30);
  for (int host = 0; host < 30; host += 2) cluster_.config(host).release.agent = Audience::kOlder;
  Start();
  SendAllKinds();
  EXPECT_EQ(MissingAfter(Duration::Seconds(10)), "");
  EXPECT_EQ(audience_.unreadable(), 0u);
}

}  // namespace
}  // namespace muster::sim
