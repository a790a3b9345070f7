// User events between a few members, in virtual time.

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "src/base/user_event.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

using core::EventReport;
using Kind = core::EventReport::Kind;

class EventsTest : public ::testing::Test {
 protected:
  explicit EventsTest(const ClusterConfig& config = ClusterConfig()) : cluster_(config) {}

  void Start(int members, size_t history = 32'768) {
    for (int host = 0; host < members; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      cluster_.config(host).event_limits.events_max = history;
    }
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(1));
  }
  core::events::SendResult Send(int host, const std::string& payload, const std::string& key = "") {
    core::events::Draft draft;
    draft.name = "test";
    draft.payload = payload;
    draft.key = key;
    draft.is_retained = !key.empty();
    return cluster_.events().Send(host, std::move(draft));
  }
  // What readers at the host have seen: payloads, and "gap" with its range.
  std::vector<std::string> Seen(int host) const {
    std::vector<std::string> seen;
    for (const EventReport& report : cluster_.host(host).disk().events.log()) {
      if (report.kind == Kind::kGap) {
        seen.push_back("gap " + report.first.ToString() + " " + report.last.ToString());
      } else if (report.is_shown) {
        seen.push_back(report.event->payload);
      }
    }
    return seen;
  }
  bool Agree(Duration limit) {
    return cluster_.RunUntil([this] { return cluster_.events().Agreed(); }, limit);
  }
  std::string Violations() const {
    std::string text;
    for (const Violation& violation : cluster_.checkers().violations()) text += violation.text;
    return text;
  }
  void TearDown() override { EXPECT_EQ(Violations(), ""); }

  using Lines = std::vector<std::string>;
  Cluster cluster_;
};

TEST_F(EventsTest, AnEventReachesAllWithinTenthsOfASecond) {
  Start(32);
  ASSERT_TRUE(Send(3, "hello").status.ok());
  cluster_.RunFor(Duration::Millis(100));
  for (int host = 0; host < 32; ++host) EXPECT_EQ(Seen(host), Lines{"hello"}) << host;
}

TEST_F(EventsTest, LargeEventsAndSmallOnesKeepTheirOrder) {
  Start(8);
  cluster_.network().SetLoss(300'000);
  const Lines sent = {"first", std::string(65'536, 'a'), "third", std::string(2'000, 'b'), "last"};
  for (const std::string& payload : sent) ASSERT_TRUE(Send(2, payload).status.ok());
  cluster_.RunFor(Duration::Seconds(10));
  for (int host = 0; host < 8; ++host) EXPECT_EQ(Seen(host), sent) << host;
}

TEST_F(EventsTest, AMemberThatWasAwayGetsWhatItMissed) {
  Start(8);
  ASSERT_TRUE(Send(0, "before").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.faults().Crash(5);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(Send(i % 3, std::to_string(i)).status.ok());
  cluster_.RunFor(Duration::Seconds(20));
  cluster_.faults().Restart(5, {});
  EXPECT_TRUE(Agree(Duration::Seconds(5)));
  EXPECT_EQ(Seen(5).size(), 101u);
}

TEST_F(EventsTest, ANewMemberBeginsAtNowAndGetsTheRetainedSet) {
  Start(4);
  ASSERT_TRUE(Send(0, "value", "key").status.ok());
  ASSERT_TRUE(Send(0, "removed soon", "other").status.ok());
  ASSERT_TRUE(Send(1, "old").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  ASSERT_TRUE(Send(1, "", "other").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  const int fresh = cluster_.AddHost("fresh");
  cluster_.config(fresh).seeds = {DefaultAddress(0)};
  cluster_.Start(fresh);
  EXPECT_TRUE(Agree(Duration::Seconds(5)));
  ASSERT_TRUE(Send(1, "new").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  const std::vector<UserEventRef> retained = cluster_.events().port(fresh).retained();
  ASSERT_EQ(retained.size(), 1u);
  EXPECT_EQ(retained[0]->payload, "value");
  const Lines seen = Seen(fresh);
  EXPECT_EQ(seen.back(), "new");
  EXPECT_EQ(std::count(seen.begin(), seen.end(), "old"), 0);
}

TEST_F(EventsTest, WhatTheHistoryNoLongerHoldsIsOneGapForEachSender) {
  Start(4, 40);  // 10 for one sender
  ASSERT_TRUE(Send(0, "before").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.faults().Crash(3);
  for (int i = 0; i < 30; ++i) {
    ASSERT_TRUE(Send(0, std::to_string(i)).status.ok());
    cluster_.RunFor(Duration::Seconds(2));
  }
  cluster_.faults().Restart(3, {});
  EXPECT_TRUE(Agree(Duration::Seconds(5)));
  const Lines seen = Seen(3);
  ASSERT_EQ(seen.size(), 12u);
  EXPECT_EQ(seen[0], "before");
  EXPECT_EQ(seen[1], "gap 1-2 1-21");
  EXPECT_EQ(seen[2], "20");
}

TEST_F(EventsTest, TheFirstGapOfASenderAlsoCoversItsEarlierRuns) {
  Start(4, 40);
  cluster_.faults().Crash(3);
  ASSERT_TRUE(Send(0, "of the first run").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.faults().Restart(0, {});
  for (int i = 0; i < 12; ++i) {
    cluster_.RunFor(Duration::Seconds(2));
    ASSERT_TRUE(Send(0, std::to_string(i)).status.ok());
  }
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.faults().Restart(3, {});
  ASSERT_TRUE(Agree(Duration::Seconds(5)));
  ASSERT_EQ(Seen(3).size(), 11u);
  EXPECT_TRUE(Seen(3)[0].starts_with("gap 1-1 ")) << Seen(3)[0];
}

TEST_F(EventsTest, ANewMemberDoesNotCallTheEventsBetweenItsValuesLost) {
  Start(3);
  ASSERT_TRUE(Send(0, "first", "a").status.ok());
  ASSERT_TRUE(Agree(Duration::Seconds(1)));
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.faults().Crash(2);
  ASSERT_TRUE(Send(0, "between").status.ok());
  ASSERT_TRUE(Send(0, "last", "b").status.ok());
  cluster_.RunFor(Duration::Seconds(5));
  const int fresh = cluster_.AddHost("fresh");
  cluster_.config(fresh).seeds = {DefaultAddress(0)};
  cluster_.Start(fresh);
  cluster_.RunFor(Duration::Seconds(5));
  ASSERT_EQ(cluster_.events().port(fresh).retained().size(), 2u);
  for (const int host : {0, 1}) {
    cluster_.faults().Crash(host);
    cluster_.config(host).seeds = {DefaultAddress(fresh)};
  }
  cluster_.config(2).seeds = {DefaultAddress(fresh)};
  cluster_.faults().Restart(2, {});
  cluster_.RunFor(Duration::Seconds(60));
  cluster_.faults().Restart(1, {});
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Seen(2), (Lines{"first", "between", "last"}));
}

// The sender loses its disk, and no other member has one of its events. Host 3 is away meanwhile.
class LostEventTest : public EventsTest {
 protected:
  void Lose(const Lines& payloads) {
    Start(4);
    cluster_.network().SetFilter([](int, int, Transports, std::string_view bytes) {
      return bytes.find("never arrives") != bytes.npos;
    });
    for (const std::string& payload : payloads) {
      if (payload == "never arrives") cluster_.faults().Crash(3);
      ASSERT_TRUE(Send(0, payload).status.ok());
      cluster_.RunFor(Duration::Seconds(1));
    }
    cluster_.config(0).seeds = {DefaultAddress(1)};
    cluster_.faults().Restart(0, {.lost_disk = true, .no_seeds = false, .address = Address()});
    cluster_.RunFor(kAfterPatience);
    cluster_.faults().Restart(3, {});
  }

  static constexpr Duration kAfterPatience = Duration::Seconds(620);
};

TEST_F(LostEventTest, AMemberThatReturnsDoesNotWaitForWhatTheOthersGaveUp) {
  Lose({"before", "never arrives", "after"});
  cluster_.RunFor(Duration::Seconds(5));
  for (const int host : {1, 3}) EXPECT_EQ(Seen(host), (Lines{"before", "gap 1-2 1-2", "after"}));
}

// The others could be newcomers that never wanted the event. So the member waits itself.
TEST_F(LostEventTest, AMemberThatReturnsGetsWhatFollowsALostFirstEvent) {
  Lose({"never arrives", "after"});
  cluster_.RunFor(kAfterPatience);
  for (const int host : {1, 3}) EXPECT_EQ(Seen(host), (Lines{"gap 1-1 1-1", "after"}));
}

class LargeValueTest : public EventsTest {
 protected:
  explicit LargeValueTest(const ClusterConfig& config = ClusterConfig()) : EventsTest(config) {}

  static constexpr size_t kMiB = UserEvent::kValueBytesMax;

  // No two fragments are alike.
  static std::string Value(size_t bytes, int mark = 0) {
    std::string value;
    while (value.size() < bytes) value += std::to_string(mark++) + ",";
    return value.substr(0, bytes);
  }
  bool Holds(int host, const std::string& payload) {
    return std::ranges::any_of(cluster_.events().port(host).retained(),
                               [&](const UserEventRef& each) { return each->payload == payload; });
  }
  int Join(const std::string& name, const std::string& version) {
    const int host = cluster_.AddHost(name);
    cluster_.config(host).seeds = {DefaultAddress(0)};
    cluster_.config(host).release.agent = version;
    cluster_.Start(host);
    cluster_.RunFor(Duration::Seconds(2));
    return host;
  }
  uint64_t BytesSent() { return cluster_.network().counts().datagram_bytes; }
  void ExpectNoProbeFailed() {
    for (int host = 0; host < static_cast<int>(cluster_.size()); ++host) {
      const core::Stats& stats = cluster_.node(host).stats();
      EXPECT_EQ(stats.suspicions + stats.probes_failed, 0u) << host;
    }
  }
};

TEST_F(LargeValueTest, KeepsItsPlaceAmongSmallEventsDespiteLoss) {
  Start(8);
  cluster_.network().SetLoss(200'000);
  const Lines sent = {"first", Value(kMiB), Value(65'537), "last"};
  for (const std::string& payload : sent) {
    ASSERT_TRUE(Send(2, payload, std::to_string(payload.size())).status.ok());
  }
  ASSERT_TRUE(Agree(Duration::Seconds(30)));
  for (int host = 0; host < 8; ++host) EXPECT_TRUE(Seen(host) == sent) << host;
  EXPECT_EQ(Send(2, Value(kMiB + 1), "key").status.message(),
            "the payload has 1048577 bytes, and the limit is 1048576");
  EXPECT_EQ(Send(2, Value(65'537)).status.message(),
            "the payload has 65537 bytes, and the limit is 65536");
}

// No datagram overtakes another. Otherwise some fragments seem lost, and are sent again.
class LargeValueInOrderTest : public LargeValueTest {
 public:
  LargeValueInOrderTest() : LargeValueTest(Config()) {}
  static ClusterConfig Config() {
    ClusterConfig config;
    config.network.latency = LatencyModel::Uniform(Duration::Millis(1), Duration::Millis(1));
    return config;
  }
};

TEST_F(LargeValueInOrderTest, EachMemberGetsItAboutOnceEvenIfAllMustConfirm) {
  constexpr int kMembers = 24;
  Start(kMembers);
  std::vector<EventReport> receipts;
  cluster_.events().SetListener([&receipts](int, const EventReport& report) {
    if (report.kind == Kind::kReceipts) receipts.push_back(report);
  });
  const core::events::Draft draft = {"test", "key", Value(kMiB), true, kMembers};
  ASSERT_TRUE(cluster_.events().Send(0, draft).status.ok());
  cluster_.RunFor(Duration::Seconds(2));
  ASSERT_EQ(receipts.size(), 1u);
  EXPECT_TRUE(receipts[0].missing.empty());
  EXPECT_LT(BytesSent(), (kMembers - 1) * kMiB * 5 / 4);
  ExpectNoProbeFailed();
}

TEST_F(LargeValueTest, ProbesStayOnTimeOnASlowLine) {
  Start(6);
  const LinkRate line = {250'000, 500'000};  // 2 Mbit/s, and a queue of 2 s
  cluster_.network().SetHostRate(0, line, line);
  ASSERT_TRUE(Send(0, Value(kMiB), "out").status.ok());
  for (const int host : {1, 2, 3}) {
    ASSERT_TRUE(Send(host, Value(kMiB / 2, host), std::to_string(host)).status.ok());
  }
  EXPECT_TRUE(Agree(Duration::Seconds(60)));
  ExpectNoProbeFailed();
}

TEST_F(LargeValueTest, FitsIntoTheSmallestHistoryAndItsSenderIsSlowedDown) {
  for (const char* name : {"n1", "n2"}) {
    cluster_.config(cluster_.AddHost(name)).event_limits.bytes_max = kMiB;
  }
  Start(0);
  for (const char* key : {"a", "b"}) ASSERT_TRUE(Send(0, Value(kMiB), key).status.ok());
  const core::events::SendResult third = Send(0, Value(kMiB), "c");
  EXPECT_EQ(third.status.code(), absl::StatusCode::kResourceExhausted);
  cluster_.RunFor(third.retry_after);
  EXPECT_TRUE(Send(0, Value(kMiB), "c").status.ok());
  EXPECT_TRUE(Agree(Duration::Seconds(2)));
  EXPECT_EQ(Seen(1).size(), 3u);
}

TEST_F(LargeValueTest, TwoSendersPassTheLimitForAllValuesAtOnce) {
  Start(3);
  for (int i = 0; i < 15; ++i) {
    ASSERT_TRUE(Send(i % 3, Value(kMiB - 6), std::to_string(10 + i)).status.ok());
    cluster_.RunFor(Duration::Seconds(2));
  }
  for (const int host : {0, 1}) {
    ASSERT_TRUE(Send(host, Value(kMiB - 6), std::to_string(30 + host)).status.ok());
  }
  const int fresh = Join("fresh", "sim");
  ASSERT_TRUE(Agree(Duration::Seconds(20)));
  EXPECT_EQ(cluster_.events().port(fresh).stats().retained_bytes, 17 * kMiB);
  EXPECT_EQ(Send(fresh, "x", "y").status.message(),
            "all retained keys would take 17825798 bytes together, and the limit is 16777216; "
            "remove one first with 'muster send NAME --key KEY --retain'");
  EXPECT_TRUE(Send(fresh, Value(kMiB / 2), "10").status.ok()) << "a value may shrink";
  EXPECT_TRUE(Send(fresh, "", "11").status.ok());
  EXPECT_TRUE(Send(fresh, "x", "y").status.ok());
}

TEST_F(LargeValueTest, AnOlderMemberMissesOnlyTheValue) {
  Start(20);
  const int older = Join("older", "sim");
  ASSERT_TRUE(Send(0, "first").status.ok());
  ASSERT_TRUE(Agree(Duration::Seconds(2)));
  cluster_.faults().Crash(older);
  const std::string value = Value(101'000);
  ASSERT_TRUE(Send(0, value, "key").status.ok());
  ASSERT_TRUE(Send(0, "last").status.ok());
  cluster_.RunFor(Duration::Seconds(1));
  cluster_.config(older).release.agent = "0.7.1";
  cluster_.faults().Restart(older, {});
  cluster_.RunFor(Duration::Seconds(5));
  EXPECT_EQ(Seen(older), (Lines{"first", "gap 1-2 1-2", "last"}));
  EXPECT_EQ(Send(1, value, "other").status.message(),
            "the value has 101000 bytes, but the member older reads at most 65536; upgrade it to "
            "0.8.0 or later; if it is permanently gone, run 'muster force-leave older'");
  EXPECT_TRUE(Holds(Join("fresh", "sim"), value));

  const uint64_t before = cluster_.host(older).traffic.sent_bytes;
  cluster_.RunFor(Duration::Seconds(20));
  EXPECT_LT(cluster_.host(older).traffic.sent_bytes - before, 20 * 600u) << "it only compares";

  cluster_.config(older).release.agent = "0.8.0";
  cluster_.faults().Restart(older, {});
  EXPECT_TRUE(Agree(Duration::Seconds(5)));
  EXPECT_TRUE(Holds(older, value));
}

// One member is offered 10,000 events a second for 10 s. It accepts what fits its share of the
// history, and says when to try again.
TEST_F(EventsTest, AFloodDelaysNoProbeAndNoOtherSender) {
  constexpr int kMembers = 16;
  Start(kMembers);
  TimePoint sent_at;
  std::vector<Duration> delays;  // of the other sender's events
  cluster_.events().SetListener([&](int host, const EventReport& report) {
    if (host != 3 && report.event && report.event->sender == cluster_.host(3).disk().id) {
      delays.push_back(cluster_.now() - sent_at);
    }
  });
  uint64_t accepted = 0;
  for (int ms = 0; ms < 10'000; ++ms) {
    for (int i = 0; i < 10; ++i) {
      const core::events::SendResult result = Send(0, std::string(200, 'x'));
      accepted += result.status.ok();
      if (result.status.ok()) continue;
      ASSERT_EQ(result.status.code(), absl::StatusCode::kResourceExhausted);
      ASSERT_GT(result.retry_after, Duration());
      ASSERT_LE(result.retry_after, Duration::Seconds(10));
    }
    if (ms % 100 == 50) {
      sent_at = cluster_.now();
      ASSERT_TRUE(Send(3, "other").status.ok());
    }
    cluster_.RunFor(Duration::Millis(1));
  }
  EXPECT_GT(accepted, 8'000u);
  EXPECT_EQ(delays.size(), 100u * (kMembers - 1));
  EXPECT_LT(*std::max_element(delays.begin(), delays.end()), Duration::Millis(50));
  EXPECT_TRUE(Agree(Duration::Seconds(2)));
  for (int host = 0; host < kMembers; ++host) {
    const core::Stats& stats = cluster_.node(host).stats();
    EXPECT_EQ(stats.suspicions + stats.probes_failed, 0u);
    EXPECT_EQ(cluster_.events().port(host).stats().lost, 0u);
  }
}

TEST_F(EventsTest, ReceiptsNameTheMembersThatLackTheEvent) {
  Start(6);
  cluster_.faults().Pause(4);
  std::vector<EventReport> receipts;
  cluster_.events().SetListener([&receipts](int, const EventReport& report) {
    if (report.kind == Kind::kReceipts) receipts.push_back(report);
  });
  core::events::Draft draft;
  draft.name = "test";
  draft.receipts = 5;
  const uint64_t request = cluster_.events().Send(0, draft).request;
  cluster_.RunFor(Duration::Millis(500));
  ASSERT_EQ(receipts.size(), 1u);
  EXPECT_EQ(receipts[0].request, request);
  EXPECT_EQ(receipts[0].expected, 6u);
  EXPECT_EQ(receipts[0].missing, std::vector<HostId>{cluster_.host(4).disk().id});
  draft.receipts = 6;
  draft.patience = Duration::Seconds(2);
  (void)cluster_.events().Send(0, draft);
  cluster_.RunFor(Duration::Millis(1'900));
  EXPECT_EQ(receipts.size(), 1u);
  cluster_.RunFor(Duration::Millis(200));
  EXPECT_EQ(receipts.size(), 2u);
  cluster_.faults().Resume(4);
}

}  // namespace
}  // namespace muster::sim
