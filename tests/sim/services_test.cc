// The services of all members, in virtual time: how soon all know a change, and what it costs.

#include <cstdint>
#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/core/events/retained.h"
#include "src/core/node.h"
#include "src/sim/cluster.h"
#include "src/sim/scorer.h"

namespace muster::sim {
namespace {

class ServicesTest : public ::testing::Test {
 protected:
  static ClusterConfig Config() {
    ClusterConfig config;
    config.record_events = false;
    config.watched_observers_max = 0;
    return config;
  }
  void Start(int members) {
    for (int host = 0; host < members; ++host) cluster_.AddHost("n" + std::to_string(host + 1));
    cluster_.StartTogether();
    cluster_.RunFor(Duration::Seconds(1));
  }
  bool Agree(Duration limit) {
    return cluster_.RunUntil([this] { return cluster_.services().Agreed(); }, limit);
  }
  // What each member sends in a second, with the headers of IP and UDP.
  double BytesPerSecond(Duration span, const std::function<void()>& run) {
    const auto sent = [this] {
      const NetworkCounts counts = cluster_.network().counts();
      return counts.datagram_bytes + 28 * counts.datagrams;
    };
    const uint64_t before = sent();
    run();
    return static_cast<double>(sent() - before) / static_cast<double>(cluster_.size()) /
           static_cast<double>(span / Duration::Seconds(1));
  }
  void TearDown() override {
    for (const Violation& violation : cluster_.checkers().violations())
      ADD_FAILURE() << violation.text;
  }

  Rng rng_{7};
  Cluster cluster_{Config()};
};

TEST_F(ServicesTest, AllKnowAChangeWithinMilliseconds) {
  constexpr int kMembers = 64;
  constexpr int kChanges = 300;
  Start(kMembers);
  struct Change {
    TimePoint at;
    int known_by = 0;
  };
  std::map<std::string, Change> changes;  // by payload
  std::vector<double> delays;             // until all members know one, in ms
  cluster_.events().SetListener([&](int, const core::EventReport& report) {
    if (report.part != core::kServicesPart) return;
    Change& change = changes[report.event->payload];
    if (++change.known_by == kMembers) {
      delays.push_back(static_cast<double>((cluster_.now() - change.at).micros()) / 1000);
    }
  });
  for (int i = 0; i < kChanges; ++i) {
    const std::string services = "change " + std::to_string(i);
    changes[services].at = cluster_.now();
    cluster_.services().Set(static_cast<int>(rng_.Below(kMembers)), services);
    cluster_.RunFor(Duration::Millis(rng_.Between(1, 200)));
  }
  EXPECT_TRUE(Agree(Duration::Seconds(1)));
  const Samples samples(delays);
  std::cout << "64 members know a change after " << samples.Quantile(0.5) << " ms (p50), "
            << samples.Quantile(0.99) << " ms (p99)\n";
  EXPECT_GE(samples.size(), kChanges * 9u / 10) << "a later change may overtake one";
  EXPECT_LT(samples.Quantile(0.99), 150);
}

TEST_F(ServicesTest, AThousandChangesAMinuteCostFiveKilobytesASecond) {
  constexpr int kMembers = 1'000;
  constexpr Duration kBetweenChanges = Duration::Seconds(60) / kMembers;
  constexpr Duration kBusy = Duration::Seconds(18);
  Start(kMembers);
  const double busy = BytesPerSecond(kBusy, [&] {
    for (int i = 0; i < kBusy / kBetweenChanges; ++i) {
      const int host = static_cast<int>(rng_.Below(kMembers));
      cluster_.services().Set(host, "web:8080 up zone=eu-1 release=2026.11");
      cluster_.RunFor(kBetweenChanges);
    }
  });
  EXPECT_TRUE(Agree(Duration::Seconds(3)));
  cluster_.RunFor(Duration::Seconds(7));  // the last lists of news
  constexpr Duration kQuiet = Duration::Seconds(10);
  const double idle = BytesPerSecond(kQuiet, [&] { cluster_.RunFor(kQuiet); });
  std::cout << "each of 1,000 members sends " << busy << " bytes a second while services change, "
            << idle << " after that\n";
  EXPECT_LT(busy, 5'000);
  EXPECT_LT(idle, 250);
}

TEST_F(ServicesTest, ARestartedMemberReplacesWhatItsLastRunHasSaid) {
  Start(16);
  for (const char* services : {"a", "b", "c"}) cluster_.services().Set(3, services);
  cluster_.services().Set(4, "a");
  EXPECT_TRUE(Agree(Duration::Seconds(1)));
  for (const int host : {3, 4}) {
    cluster_.faults().Crash(host);
    cluster_.services().Set(host, "new");
  }
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(cluster_.services().port(0).retained().size(), 2u) << "they may come back";
  for (const int host : {3, 4}) cluster_.faults().Restart(host, {});
  EXPECT_TRUE(Agree(Duration::Seconds(2)));
}

TEST_F(ServicesTest, AMemberThatWasCutOffOrIsNewGetsTheNewestOfEach) {
  Start(16);
  for (int host = 0; host < 16; ++host) cluster_.services().Set(host, "old");
  EXPECT_TRUE(Agree(Duration::Seconds(1)));
  cluster_.network().Partition({{0, 1, 2}, {3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15}});
  for (int i = 0; i < 50; ++i) {
    for (const int host : {1, 7, 9}) cluster_.services().Set(host, std::to_string(i));
    cluster_.RunFor(Duration::Millis(500));
  }
  cluster_.services().Set(8, "");
  cluster_.network().HealAll();
  const int fresh = cluster_.AddHost("fresh");
  cluster_.config(fresh).seeds = {DefaultAddress(0)};
  cluster_.services().Set(fresh, "fresh");
  cluster_.Start(fresh);
  EXPECT_TRUE(Agree(Duration::Seconds(15)));
}

TEST_F(ServicesTest, PatchesLeadToTheSameValuesDespiteLossAndCrashes) {
  constexpr int kMembers = 12;
  Start(kMembers);
  const auto add_line = [this](int host, int number) {
    cluster_.services().Set(
        host, cluster_.host(host).disk().services + "\nport " + std::to_string(number));
  };
  for (int host = 0; host < kMembers; ++host)
    cluster_.services().Set(host, "whole set of services");
  ASSERT_TRUE(Agree(Duration::Seconds(1)));
  size_t patches = 0, wholes = 0;  // datagrams
  cluster_.network().SetFilter([&](int, int, Transports, std::string_view bytes) {
    if (bytes.find("\nport") != bytes.npos)
      ++(bytes.find("whole") == bytes.npos ? patches : wholes);
    return false;
  });
  add_line(1, 0);
  ASSERT_TRUE(Agree(Duration::Seconds(1)));
  EXPECT_EQ(patches, kMembers - 1u);
  EXPECT_EQ(wholes, 0u);

  cluster_.network().SetLoss(250'000);
  for (int i = 1; i <= 200; ++i) {
    add_line(i % 4, i);
    // A sender dies with a patch on its way. Host 9 misses many patches.
    for (const int host : {2, 9}) {
      if (i == 62) cluster_.faults().Crash(host);
      if (i == 120) cluster_.faults().Restart(host, {});
    }
    cluster_.RunFor(Duration::Millis(rng_.Between(0, 40)));
  }
  EXPECT_TRUE(Agree(Duration::Seconds(15)));
  EXPECT_GT(wholes, 0u);
  EXPECT_GT(patches, 2 * wholes);
}

TEST_F(ServicesTest, NobodyPullsForEverAValueWhoseOnlyHolderHasDied) {
  Start(4);
  cluster_.services().Set(0, "first");
  ASSERT_TRUE(Agree(Duration::Seconds(1)));
  const HostId subject =
      core::events::Retained::SubjectOf("services", cluster_.host(0).disk().id.ToHex());
  std::string named;
  for (int shift = 0; shift < 64; shift += 8) named += static_cast<char>(subject.hi >> shift);
  size_t questions = 0;  // datagrams that name the key
  size_t answers = 0;    // with the value that all have
  cluster_.network().SetFilter([&](int, int, Transports, std::string_view bytes) {
    questions += bytes.find(named) != bytes.npos;
    answers += bytes.find("first") != bytes.npos;
    return bytes.find("second") != bytes.npos;
  });
  cluster_.services().Set(0, "second");
  cluster_.RunFor(Duration::Seconds(2));
  cluster_.faults().Crash(0);
  cluster_.RunFor(Duration::Seconds(15));
  EXPECT_GT(std::exchange(questions, 0), 0u);
  cluster_.RunFor(Duration::Seconds(60));
  EXPECT_EQ(questions, 0u);
  EXPECT_EQ(answers, 0u);
}

// Above 64 members, marks are compared as a tree.
class ManyServicesTest : public ServicesTest {
 protected:
  static constexpr int kMembers = 100;

  void SetUp() override {
    Start(kMembers);
    for (int host = 0; host < kMembers; ++host)
      cluster_.services().Set(host, std::string(700, 's'));
    ASSERT_TRUE(Agree(Duration::Seconds(5)));
  }
  int Join(const std::string& version = "sim") {
    const int host = cluster_.AddHost("fresh" + std::to_string(cluster_.size()));
    cluster_.config(host).seeds = {DefaultAddress(0)};
    cluster_.config(host).release.agent = version;
    cluster_.Start(host);
    cluster_.RunFor(Duration::Seconds(10));
    return host;
  }
  int SetsAt(int host) {
    return static_cast<int>(cluster_.services().port(host).retained().size());
  }
  uint64_t GuestPacketsOf(int host) {
    return cluster_.node(host)
        .stats()
        .packets_out_by_type[static_cast<size_t>(wire::PacketType::kPart)];
  }
};

TEST_F(ManyServicesTest, ANewcomerGetsAllSetsOnAStream) {
  cluster_.RunFor(Duration::Seconds(30));
  const int fresh = Join();
  EXPECT_EQ(SetsAt(fresh), kMembers);
  EXPECT_TRUE(cluster_.services().port(fresh).proof().is_whole);
  EXPECT_LT(GuestPacketsOf(fresh), kMembers / 2u) << "it does not pull each one";
}

TEST_F(ManyServicesTest, MissedChangesAreFoundInTheTree) {
  std::vector<int> rest;
  for (int host = 1; host < kMembers; ++host) rest.push_back(host);
  cluster_.network().Partition({{0}, rest});
  for (int host = 1; host <= 60; ++host) cluster_.services().Set(host, "new");
  cluster_.RunFor(Duration::Seconds(2));
  EXPECT_FALSE(cluster_.services().Agreed());
  cluster_.network().HealAll();
  EXPECT_TRUE(Agree(Duration::Seconds(5)));
}

TEST_F(ManyServicesTest, TheSetOfADeadMemberTravelsOnlyForTenMinutesOrBesideOlderMembers) {
  for (int host = 90; host < kMembers; ++host) cluster_.faults().Crash(host);
  cluster_.RunFor(Duration::Seconds(30));
  EXPECT_EQ(SetsAt(Join()), kMembers);
  cluster_.RunFor(Duration::Seconds(600));
  const int late = Join();
  EXPECT_EQ(SetsAt(late), 90);
  const uint64_t before = GuestPacketsOf(late);
  cluster_.RunFor(Duration::Seconds(20));
  EXPECT_EQ(GuestPacketsOf(late), before) << "all digests are equal";
  cluster_.faults().Restart(99, {});
  EXPECT_TRUE(Agree(Duration::Seconds(10)));
  Join("0.10.0");
  EXPECT_EQ(SetsAt(late), kMembers);
}

TEST_F(ServicesTest, ASetEndsWithTheTombstoneOfItsMember) {
  for (int host = 0; host < 3; ++host) {
    cluster_.config(cluster_.AddHost("n" + std::to_string(host))).options.tombstone_for =
        Duration::Seconds(7200);
  }
  cluster_.StartTogether();
  cluster_.services().Set(2, "web");
  ASSERT_TRUE(Agree(Duration::Seconds(1)));
  cluster_.faults().Crash(2);
  cluster_.RunFor(Duration::Seconds(7000));
  EXPECT_EQ(cluster_.services().port(0).stats().retained_keys, 1u);
  cluster_.RunFor(Duration::Seconds(900));
  EXPECT_EQ(cluster_.services().port(0).stats().retained_keys, 0u);
  EXPECT_EQ(cluster_.services().port(0).stats().removed_keys, 0u);
}

}  // namespace
}  // namespace muster::sim
