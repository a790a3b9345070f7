#include "src/sim/world/host_table.h"

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/core/common/member_record.h"

namespace muster::sim {
namespace {

using Listener = SimHost::Listener;

constexpr TimePoint kNow = TimePoint::FromMicros(5'000'000);

class HostTableTest : public ::testing::Test {
 protected:
  HostTableTest() : hosts_(Rng(1)) {
    for (int host = 0; host < 3; ++host) hosts_.Add({}, hosts_.FreshDisk());
  }
  void Boot(int host) {
    hosts_[host].Boot(kNow, 1, 1, &pool_);
    hosts_.NoteStart(host);
  }

  core::RecordPool pool_;
  HostTable hosts_;
};

TEST_F(HostTableTest, AnAddressLeadsToTheHostThatTookItLast) {
  EXPECT_EQ(hosts_.HostAt(DefaultAddress(1)), 1);
  hosts_.SetAddress(2, DefaultAddress(1));
  EXPECT_EQ(hosts_.HostAt(DefaultAddress(1)), 2);
  EXPECT_EQ(hosts_.HostAt(DefaultAddress(2)), -1);
  // The host that lost its address moves: the new holder keeps it.
  hosts_.SetAddress(1, DefaultAddress(8));
  EXPECT_EQ(hosts_.HostAt(DefaultAddress(1)), 2);
  EXPECT_EQ(hosts_.HostAt(DefaultAddress(8)), 1);
}

TEST_F(HostTableTest, AHostIdLeadsToTheHostThatRanItLast) {
  const HostId id = hosts_[0].disk().id;
  EXPECT_EQ(hosts_.HostOf(id), -1);
  Boot(0);
  hosts_.NoteEnd(0, kNow);
  EXPECT_EQ(hosts_.FindRun(id)->ended_at, kNow);
  hosts_[1].disk().id = id;
  Boot(1);
  hosts_.NoteEnd(0, kNow);  // it runs elsewhere by now
  EXPECT_EQ(hosts_.HostOf(id), 1);
  EXPECT_TRUE(hosts_.FindRun(id)->ended_at.is_never());
}

TEST_F(HostTableTest, TheStateOfTheHostDecidesHowAConnectionEnds) {
  EXPECT_EQ(hosts_[0].listener(), Listener::kRefuses);
  Boot(0);
  EXPECT_EQ(hosts_[0].listener(), Listener::kAccepts);
  hosts_[0].Pause();
  EXPECT_EQ(hosts_[0].listener(), Listener::kAccepts);
  hosts_[0].PowerOff();
  EXPECT_EQ(hosts_[0].listener(), Listener::kNothing);
}

}  // namespace
}  // namespace muster::sim
