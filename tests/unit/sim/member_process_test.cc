// A protocol other than the core's, in the same simulated network.

#include "src/sim/world/member_process.h"

#include <vector>

#include "gtest/gtest.h"
#include "src/sim/cluster.h"
#include "tests/unit/sim/echo_process.h"

namespace muster::sim {
namespace {

class ProcessTest : public EchoTest {};

TEST_F(ProcessTest, ItsDatagramsHaveTheSizeThatItClaims) {
  cluster_.RunFor(Duration::Millis(1050));
  EXPECT_EQ(Count(1, "tick"), 10);
  EXPECT_EQ(Count(0, "ping of 100"), 10);
  EXPECT_EQ(Count(1, "pong of 60"), 10);
  EXPECT_EQ(cluster_.host(1).traffic.sent_datagrams, 10u);
  EXPECT_EQ(cluster_.host(1).traffic.sent_bytes, 1000u);
  EXPECT_EQ(cluster_.host(0).traffic.received_bytes, 1000u);
  EXPECT_EQ(cluster_.host(1).traffic.received_datagrams, 10u);
  EXPECT_EQ(cluster_.host(0).traffic.sent_bytes, 600u);
  EXPECT_EQ(Count(1, "late 1"), 0);
}

TEST_F(ProcessTest, ItsStreamMessagesArriveOneByOne) {
  cluster_.RunFor(Duration::Millis(500));
  EXPECT_EQ(Count(1, "opened 1"), 1);
  EXPECT_EQ(Count(0, "opened 2"), 1);
  EXPECT_EQ(Count(0, "hello of 300"), 1);
  EXPECT_EQ(Count(0, "again of 5"), 1);
  EXPECT_EQ(cluster_.streams().counts().opened, 1u);
  EXPECT_EQ(cluster_.host(1).traffic.sent_stream_bytes, 305u);
  EXPECT_EQ(cluster_.host(0).traffic.received_stream_bytes, 305u);
  cluster_.RunFor(Duration::Seconds(2));
  EXPECT_EQ(Count(0, "ended"), 1);
}

TEST_F(ProcessTest, ItsViewIsSeenAndItsSightingsAreTold) {
  std::vector<Sighting> seen;
  cluster_.journal().SetSightingListener(
      [&seen](const Sighting& sighting) { seen.push_back(sighting); });
  EXPECT_EQ(cluster_.StandingOf(1, 0), Standing::kUnknown);
  EXPECT_FALSE(cluster_.Agreed());
  cluster_.RunFor(Duration::Millis(500));
  ASSERT_EQ(seen.size(), 1u);
  EXPECT_EQ(seen[0].observer, 1);
  EXPECT_EQ(seen[0].subject, 0);
  EXPECT_EQ(seen[0].sight, Sight::kJoined);
  EXPECT_TRUE(seen[0].own);
  EXPECT_GT(seen[0].at, cluster_.now() - Duration::Millis(400));
  EXPECT_EQ(cluster_.StandingOf(1, 0), Standing::kAlive);
  EXPECT_EQ(cluster_.UpCount(1), 2u);
  EXPECT_EQ(cluster_.UpCount(0), 1u);
}

TEST_F(ProcessTest, ItEndsWhenItSaysSo) {
  cluster_.RunFor(Duration::Millis(500));
  EXPECT_TRUE(cluster_.Leave(0).ok());
  EXPECT_EQ(cluster_.host(0).state(), ProcessState::kStopped);
  EXPECT_EQ(cluster_.host(0).exit(), Exit::kLeft);
  EXPECT_EQ(cluster_.UpCount(0), 0u);
  EXPECT_EQ(cluster_.StandingOf(0, 1), Standing::kUnknown);
  cluster_.faults().Restart(0, {});
  EXPECT_EQ(Count(0, "start"), 2);
}

}  // namespace
}  // namespace muster::sim
