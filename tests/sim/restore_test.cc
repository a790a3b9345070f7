// Tests hosts whose disk is restored from a backup (src/core/events/RESTORES.md).

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class RestoreTest : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;
  static constexpr int kRestored = 0;

  // Three hosts have the event "old". Then the first one is stopped, backed up and restarted.
  RestoreTest() {
    for (int host = 0; host < 3; ++host) {
      cluster_.AddHost("n" + std::to_string(host + 1));
      cluster_.config(host).seeds = {DefaultAddress(1), DefaultAddress(2)};
      cluster_.Start(host);
    }
    Pass(5);
    Send("old");
    cluster_.faults().Crash(kRestored);
    copy_ = cluster_.disk(kRestored);
    cluster_.faults().Restart(kRestored, {});
    Pass(5);
  }
  void Pass(int seconds) { cluster_.RunFor(Duration::Seconds(seconds)); }
  std::string Send(const std::string& payload, const std::string& key = "") {
    const Sequence sent =
        cluster_.events().Send(kRestored, {"test", key, payload, !key.empty()}).sequence;
    Pass(1);
    return sent.ToString();
  }
  // Restores the first host from the backup, and starts it partitioned from the others.
  void Restore() {
    cluster_.faults().PowerOff(kRestored);
    cluster_.disk(kRestored) = copy_;
    cluster_.network().Partition({{kRestored}, {1, 2}});
    cluster_.faults().Restart(kRestored, {});
  }
  void Heal() {
    cluster_.network().HealAll();
    Pass(30);
    EXPECT_TRUE(cluster_.events().Agreed());
  }
  Texts Seen(int host) {
    Texts seen;
    for (const core::EventReport& report : cluster_.disk(host).events.log()) {
      seen.push_back(report.event ? report.event->payload : "gap until " + report.last.ToString());
    }
    return seen;
  }
  std::string Value(int host) { return cluster_.events().port(host).retained().at(0)->payload; }

  Cluster cluster_{ClusterConfig()};
  Disk copy_;
};

TEST_F(RestoreTest, EventsSentAfterARestoreArrive) {
  const std::string lost = Send("lost run");
  Restore();
  Send("new");
  Heal();
  EXPECT_EQ(Seen(1), (Texts{"old", "lost run", "new"}));
  EXPECT_EQ(Seen(kRestored), (Texts{"old", "new", "gap until " + lost}));
}

TEST_F(RestoreTest, ARestoredHostRecoversItsLostEventsIfItSyncsBeforeSending) {
  Send("lost run");
  Restore();
  Heal();
  Send("new");
  for (int host = 0; host < 3; ++host) EXPECT_EQ(Seen(host), (Texts{"old", "lost run", "new"}));
}

TEST_F(RestoreTest, AMemberThatMissedTheEventsLostInARestoreGetsOneGap) {
  cluster_.faults().Crash(2);
  const std::string lost = Send("lost run");
  cluster_.faults().Crash(1);
  Restore();
  cluster_.network().HealAll();
  cluster_.faults().Restart(2, {});
  Pass(5);
  Send("new");
  cluster_.faults().Restart(1, {});
  Heal();
  cluster_.faults().Restart(2, {});
  Heal();
  EXPECT_EQ(Seen(1), (Texts{"old", "lost run", "new"}));
  EXPECT_EQ(Seen(2), (Texts{"old", "new", "gap until " + lost}));
}

TEST_F(RestoreTest, AValueSetAfterARestoreWinsEvenIfTheBackupHasNoEvents) {
  for (const char* value : {"a", "b", "c"}) Send(value, "key");
  copy_.events = EventDisk();
  Restore();
  Send("new", "key");
  Heal();
  for (int host = 0; host < 3; ++host) EXPECT_EQ(Value(host), "new");
}

TEST_F(RestoreTest, ARestoredHostWithASlowClockCausesAGapOnItsPeers) {
  Send("lost run", "key");
  cluster_.faults().StepWallClock(kRestored, Duration::Seconds(-3600));
  Restore();
  const std::string late = Send("new", "key");
  Heal();
  EXPECT_EQ(Seen(1), (Texts{"old", "lost run", "gap until " + late}));
  EXPECT_EQ(Value(kRestored), Value(1));
  Send("next");
  EXPECT_EQ(Seen(1).back(), "next");
}

TEST_F(RestoreTest, TheServicesOfTheBackupReplaceThoseRegisteredAfterIt) {
  cluster_.services().Set(kRestored, "of the lost run");
  Pass(1);
  copy_.services = "of the old disk";
  Restore();
  Heal();
  EXPECT_TRUE(cluster_.services().Agreed());
}

}  // namespace
}  // namespace muster::sim
