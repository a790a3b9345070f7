#include "src/sim/world/sim_host.h"

#include <deque>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/time.h"
#include "src/core/common/member_record.h"
#include "src/sim/world/host_inbox.h"
#include "tests/testing/forge.h"

namespace muster::sim {
namespace {

using testing::TestId;

constexpr TimePoint kBegin = TimePoint::FromMicros(5'000'000);

class SimHostTest : public ::testing::Test {
 protected:
  static SimHost Make() {
    HostConfig config;
    config.name = "a";
    config.address = Address::V4(0x0a000001, kDefaultPort);
    Disk disk;
    disk.id = TestId(1);
    return SimHost(config, disk);
  }
  core::RecordPool pool_;
};

TEST_F(SimHostTest, EachBootHasTheNextEpochAndTheDiskKnowsItFirst) {
  SimHost host = Make();
  EXPECT_EQ(host.state(), ProcessState::kStopped);
  host.Boot(kBegin, 1, 1, &pool_);
  EXPECT_TRUE(host.is_running());
  EXPECT_EQ(host.disk().epoch, 1u);
  EXPECT_EQ(host.node()->members().self().incarnation, Incarnation::Of(1, 0));
  host.End(kBegin, Exit::kKilled);
  EXPECT_EQ(host.node(), nullptr);
  EXPECT_EQ(host.exit(), Exit::kKilled);
  EXPECT_EQ(host.ended_at(), kBegin);
  host.Boot(kBegin, 2, 1, &pool_);
  EXPECT_EQ(host.node()->members().self().incarnation, Incarnation::Of(2, 0));
  EXPECT_EQ(host.run(), 2u);
  EXPECT_EQ(host.exit(), Exit::kNone);
}

TEST_F(SimHostTest, AdvertisesWhatItIsToldTo) {
  SimHost host = Make();
  EXPECT_EQ(host.advertised(), host.config().address);
  host.config().advertise = Address::V4(0x0a000002, kDefaultPort);
  host.Boot(kBegin, 1, 1, &pool_);
  EXPECT_EQ(host.node()->identity().attributes.address, host.config().advertise);
}

TEST_F(SimHostTest, APausedProcessGetsItsInputInOrderWhenItResumes) {
  SimHost host = Make();
  host.Boot(kBegin, 1, 1, &pool_);
  host.Pause();
  const Address from = Address::V4(0x0a000002, kDefaultPort);
  EXPECT_TRUE(host.inbox().AddDatagram(from, "one"));
  HostInbox::Input opened;
  opened.kind = HostInbox::Input::Kind::kOpened;
  opened.stream = 2;
  host.inbox().Add(opened);
  EXPECT_TRUE(host.inbox().AddDatagram(from, "two"));
  host.Resume();
  std::deque<HostInbox::Input> waiting = host.inbox().TakeAll();
  ASSERT_EQ(waiting.size(), 3u);
  EXPECT_EQ(waiting[0].bytes, "one");
  EXPECT_EQ(waiting[1].stream, 2u);
  EXPECT_EQ(waiting[2].bytes, "two");
  EXPECT_TRUE(host.is_running());
  host.Pause();
  host.Resume();
  EXPECT_TRUE(host.inbox().empty());
}

TEST_F(SimHostTest, AFullBufferDropsTheNewest) {
  SimHost host = Make();
  host.Boot(kBegin, 1, 1, &pool_);
  host.Pause();
  const std::string bytes(1200, 'x');
  size_t held = 0;
  while (host.inbox().AddDatagram(Address(), bytes)) ++held;
  EXPECT_EQ(held, HostInbox::kUdpBufferBytes / (1200 + HostInbox::kUdpOverheadBytes));
  host.Resume();
  EXPECT_EQ(host.inbox().TakeAll().size(), held);
  host.Pause();
  EXPECT_TRUE(host.inbox().AddDatagram(Address(), bytes));
}

TEST_F(SimHostTest, TheBacklogIsBounded) {
  SimHost host = Make();
  host.Boot(kBegin, 1, 1, &pool_);
  host.Pause();
  HostInbox::Input opened;
  opened.kind = HostInbox::Input::Kind::kOpened;
  for (size_t i = 0; i < HostInbox::kBacklogMax; ++i) {
    EXPECT_FALSE(host.inbox().is_backlog_full());
    host.inbox().Add(opened);
  }
  EXPECT_TRUE(host.inbox().is_backlog_full());
}

TEST_F(SimHostTest, AcceptedStreamsHaveEvenIdsFromTwo) {
  SimHost host = Make();
  host.Boot(kBegin, 1, 1, &pool_);
  EXPECT_EQ(host.NextAcceptedId(), 2u);
  EXPECT_EQ(host.NextAcceptedId(), 4u);
}

TEST_F(SimHostTest, AMachineWithoutPowerRunsAgainWithItsNextProcess) {
  SimHost host = Make();
  host.Boot(kBegin, 1, 1, &pool_);
  host.PowerOff();
  host.End(kBegin, Exit::kKilled);
  EXPECT_FALSE(host.machine_is_up());
  host.Boot(kBegin, 2, 1, &pool_);
  EXPECT_TRUE(host.machine_is_up());
}

}  // namespace
}  // namespace muster::sim
