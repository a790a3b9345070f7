// Retained values across partitions, downtime, slow synchronization and a leave, in virtual time.

#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

using Values = std::map<std::string, std::string>;

class ValuesTest : public ::testing::Test {
 protected:
  // Starts a new host, which joins through `seed` unless that is negative.
  int Add(int seed = 0, const char* version = "0.13.0") {
    const int host = cluster_.AddHost("n" + std::to_string(++hosts_));
    if (seed >= 0 && seed != host) cluster_.config(host).seeds = {DefaultAddress(seed)};
    cluster_.config(host).release.agent = version;
    cluster_.Start(host);
    Pass(1);
    return host;
  }
  void Pass(int seconds) { cluster_.RunFor(Duration::Seconds(seconds)); }
  void PassEightDays() {
    for (int host = 0; host < hosts_; ++host) {
      cluster_.faults().JumpClock(host, Duration::Seconds(int64_t{8} * 24 * 3600));
    }
    Pass(5);
  }
  // An empty payload removes the key.
  void Put(int host, const std::string& key, const std::string& payload, uint64_t time_us = 0) {
    const core::events::Draft draft = {
        .name = "test", .key = key, .payload = payload, .is_retained = true, .time_us = time_us};
    ASSERT_EQ(cluster_.events().Send(host, draft).status, absl::OkStatus());
  }
  void Isolate(int host) {
    std::vector<int> others;
    for (int other = 0; other < hosts_; ++other) {
      if (other != host) others.push_back(other);
    }
    (void)cluster_.network().Partition({{host}, others});
  }
  // Also joins the hosts again, because they forget each other after some days.
  void Recover() {
    cluster_.network().HealAll();
    for (int host = 0; host < hosts_; ++host) {
      if (!cluster_.host(host).is_running()) cluster_.faults().Restart(host, {});
      if (host > 0) cluster_.Join(host, {DefaultAddress(0)}).IgnoreError();
    }
    Pass(60);
  }
  void DropLargePacketsOf(int host) {
    cluster_.network().SetFilter([host](int from, int, Transports, std::string_view bytes) {
      return from == host && bytes.size() > 800;
    });
  }
  const core::events::Port& port(int host) { return cluster_.events().port(host); }
  void ExpectEverywhere(const Values& expected) {
    for (int host = 0; host < hosts_; ++host) {
      Values values;
      for (const UserEventRef& value : port(host).retained()) values[value->key] = value->payload;
      EXPECT_EQ(values, expected) << "host " << host;
      EXPECT_TRUE(port(host).proof().is_whole && !port(host).proof().lacks_values) << host;
    }
  }

  Cluster cluster_{ClusterConfig()};
  int hosts_ = 0;
};

class RandomValuesTest : public ValuesTest, public ::testing::WithParamInterface<int> {};

TEST_P(RandomValuesTest, TheLaterWriteWinsAndARemovedKeyStaysRemoved) {
  Rng rng(static_cast<uint64_t>(GetParam()));
  for (int64_t left = rng.Between(2, 5); left > 0; --left) Add();
  Values expected;
  for (int step = 0; step < 40; ++step) {
    const auto host = static_cast<int>(rng.Between(0, hosts_ - 1));
    const std::string key = "k" + std::to_string(rng.Below(4));
    const uint64_t choice = rng.Below(16);
    if (choice == 0) {
      PassEightDays();
    } else if (choice == 1) {
      cluster_.network().HealAll();
    } else if (choice < 4) {
      Isolate(host);
    } else if (!cluster_.host(host).is_running()) {
      cluster_.faults().Restart(host, {});
    } else if (choice < 7) {
      cluster_.faults().PowerOff(host);
    } else if (choice < 10) {
      Put(host, key, "");
      expected.erase(key);
    } else {
      Put(host, key, expected[key] = std::to_string(step));
    }
    cluster_.RunFor(Duration::Millis(rng.Between(100, 5000)));
  }
  Recover();
  ExpectEverywhere(expected);
}

// For more scenarios, use --test_env=VALUE_SEEDS=N.
int SeedCount() {
  const char* const count = std::getenv("VALUE_SEEDS");
  return count == nullptr ? 100 : std::atoi(count);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RandomValuesTest, ::testing::Range(0, SeedCount()));

TEST_F(ValuesTest, AWriteThatHasSeenItsPredecessorWinsWithASlowClock) {
  const int fast = Add(), slow = Add();
  Put(fast, "k", "first", 2'000'000'000'000'000);
  Pass(1);
  Put(slow, "k", "second", 1'000'000'000'000'000);
  Pass(1);
  ExpectEverywhere({{"k", "second"}});
}

TEST_F(ValuesTest, ABurstAfterARestartDoesNotOutrankALaterWrite) {
  const int busy = Add(), other = Add();
  cluster_.faults().Restart(busy, {});
  Pass(2);
  Isolate(busy);
  for (int i = 0; i < 50; ++i) Put(busy, "k", "burst");
  Pass(1);
  Put(other, "k", "later");
  Recover();
  ExpectEverywhere({{"k", "later"}});
}

TEST_F(ValuesTest, ANewcomerStoresAnOldRemovalButDoesNotShowIt) {
  const int first = Add(), offline = Add();
  Put(first, "k", "value");
  Pass(1);
  cluster_.faults().PowerOff(offline);
  Put(first, "k", "");
  Pass(1);
  PassEightDays();
  const int newcomer = Add();
  for (const auto& report : cluster_.host(newcomer).disk().events.log()) {
    EXPECT_FALSE(report.is_shown);
  }
  cluster_.faults().PowerOff(first);
  cluster_.faults().Restart(newcomer, {});
  cluster_.config(offline).seeds = {DefaultAddress(newcomer)};
  cluster_.faults().Restart(offline, {});
  Pass(20);
  EXPECT_EQ(port(offline).retained().size(), 0u);
}

TEST_F(ValuesTest, WithAnOlderMemberAnOldRemovalDoesNotBlockALowVersionNumber) {
  const int first = Add();
  Put(first, "k", "");
  Pass(1);
  PassEightDays();
  EXPECT_TRUE(port(first).stats().keeps_removals);
  const int older = Add(first, "0.12.0");
  EXPECT_FALSE(port(first).stats().keeps_removals);
  Put(older, "k", "again", 1);
  Pass(1);
  ExpectEverywhere({{"k", "again"}});
}

TEST_F(ValuesTest, RemovingAnAbsentKeyDoesNotDefeatALaterWriteOfAnOlderMember) {
  const int first = Add(), older = Add(first, "0.12.0");
  Isolate(older);
  Put(first, "k", "");
  Pass(1);
  Put(older, "k", "later", 1);
  Recover();
  ExpectEverywhere({{"k", "later"}});
}

TEST_F(ValuesTest, TwoUnsynchronizedHostsDoNotConfirmEachOthersSync) {
  const int holder = Add();
  const std::string large(3000, 'x');
  Put(holder, "k", large);
  DropLargePacketsOf(holder);
  const int second = Add();
  Pass(12);
  const int third = Add(second);
  EXPECT_FALSE(cluster_.RunUntil(
      [&] { return port(second).proof().is_whole || port(third).proof().is_whole; },
      Duration::Seconds(30)));
  cluster_.network().SetFilter(nullptr);
  Pass(20);
  ExpectEverywhere({{"k", large}});
}

TEST_F(ValuesTest, AValueStaysMissingAfterItsHolderHasCrashed) {
  const int holder = Add();
  Put(holder, "k", std::string(3000, 'x'));
  DropLargePacketsOf(holder);
  const int second = Add();
  cluster_.faults().Crash(holder);
  Pass(10);
  const int third = Add(second);
  Pass(30);
  EXPECT_TRUE(port(second).proof().lacks_values);
  Put(third, "k", "sent again");
  Pass(1);
  EXPECT_FALSE(port(second).proof().lacks_values);
}

TEST_F(ValuesTest, OneSynchronizedPeerCompletesASyncWhileAnotherIsUnresponsive) {
  const int first = Add(), frozen = Add();
  Pass(11);
  cluster_.faults().Pause(frozen);
  EXPECT_TRUE(port(Add(first)).proof().is_whole);
}

TEST_F(ValuesTest, DeliveredEventsNeedNoDrain) {
  const int sender = Add();
  Add();
  for (int i = 0; i < 100; ++i) Put(sender, "k", "value");
  EXPECT_TRUE(port(sender).stats().has_undelivered);
  Pass(2);
  EXPECT_FALSE(port(sender).stats().has_undelivered);
}

TEST_F(ValuesTest, ADrainDeliversOverTcpIfUdpIsBlocked) {
  const int sender = Add(), peer = Add();
  (void)cluster_.network().Cut({sender}, {peer}, kUdp);
  Put(sender, "k", "last");
  cluster_.events().Drain(sender);
  EXPECT_FALSE(cluster_.events().Send(sender, {"late", "", ""}).status.ok());
  EXPECT_TRUE(cluster_.RunUntil([&] { return !port(sender).stats().has_undelivered; },
                                Duration::Seconds(1)));
  EXPECT_EQ(port(peer).retained().size(), 1u);
}

}  // namespace
}  // namespace muster::sim
