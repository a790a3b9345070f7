#include "src/sim/bursts.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"

namespace muster::sim {
namespace {

class BurstUserTest : public ::testing::Test {
 protected:
  // Two members; a sender's share of the history is 10 events.
  BurstUserTest() {
    for (const char* name : {"n1", "n2"}) {
      cluster_.config(cluster_.AddHost(name)).event_limits.events_max = 40;
    }
    cluster_.StartTogether();
  }
  static std::vector<core::events::Draft> Drafts(size_t count) {
    return std::vector<core::events::Draft>(count, {"test", "", "payload"});
  }

  Cluster cluster_{ClusterConfig()};
  Bursts& bursts_ = cluster_.bursts();
};

TEST_F(BurstUserTest, RetriesUntilAllEventsAreAccepted) {
  bursts_.Send(0, Drafts(25));
  cluster_.RunFor(Duration());
  EXPECT_EQ(bursts_.unsent(0), 15u);
  cluster_.RunFor(Duration::Seconds(21));
  EXPECT_EQ(bursts_.unsent(0), 0u);
  EXPECT_EQ(bursts_.counts().taken, 25u);
  EXPECT_GE(bursts_.counts().refusals, 2u);
  EXPECT_EQ(cluster_.events().port(1).stats().delivered, 25u);
}

TEST_F(BurstUserTest, WaitsForAPausedProcess) {
  cluster_.faults().Pause(0);
  bursts_.Send(0, Drafts(5));
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(bursts_.unsent(0), 5u);
  cluster_.faults().Resume(0);
  cluster_.RunFor(Duration::Millis(10));
  EXPECT_EQ(bursts_.counts().taken, 5u);
}

TEST_F(BurstUserTest, DropsUnsentEventsWhenTheProcessRestarts) {
  bursts_.Send(0, Drafts(25));
  cluster_.RunFor(Duration());
  cluster_.faults().Restart(0, {});
  EXPECT_EQ(bursts_.unsent(0), 0u);
  cluster_.RunFor(Duration::Seconds(21));
  EXPECT_EQ(bursts_.counts().taken, 10u);
}

TEST_F(BurstUserTest, StopsAtAnInvalidEvent) {
  std::vector<core::events::Draft> drafts = Drafts(5);
  drafts[3].name = "no name";
  bursts_.Send(0, std::move(drafts));
  cluster_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(bursts_.unsent(0), 0u);
  EXPECT_EQ(bursts_.counts().taken, 3u);
}

}  // namespace
}  // namespace muster::sim
