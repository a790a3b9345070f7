#include "src/sim/world/sim_host.h"

#include <string>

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

TEST(HostInboxTest, KeepsInputInOrder) {
  HostInbox inbox;
  EXPECT_TRUE(inbox.AddDatagram(Address(), "one"));
  inbox.Add({.kind = HostInbox::Input::Kind::kOpened, .stream = 2});
  EXPECT_TRUE(inbox.AddDatagram(Address(), "two"));
  EXPECT_EQ(inbox.TakeFirst().bytes, "one");
  EXPECT_EQ(inbox.TakeFirst().stream, 2u);
  EXPECT_EQ(inbox.TakeFirst().bytes, "two");
  EXPECT_TRUE(inbox.empty());
}

TEST(HostInboxTest, AFullBufferDropsTheNewest) {
  HostInbox inbox;
  const std::string bytes(1200, 'x');
  size_t held = 0;
  while (inbox.AddDatagram(Address(), bytes)) ++held;
  EXPECT_EQ(held, HostInbox::kUdpBufferBytes / (1200 + HostInbox::kUdpOverheadBytes));
  inbox.TakeFirst();
  EXPECT_TRUE(inbox.AddDatagram(Address(), bytes));
}

TEST(HostInboxTest, TheBacklogIsBounded) {
  HostInbox inbox;
  for (size_t i = 0; i < HostInbox::kBacklogMax; ++i) {
    EXPECT_FALSE(inbox.is_backlog_full());
    inbox.Add({.kind = HostInbox::Input::Kind::kOpened});
  }
  EXPECT_TRUE(inbox.is_backlog_full());
}

}  // namespace
}  // namespace muster::sim
