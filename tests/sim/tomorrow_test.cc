#include "tests/sim/tomorrow.h"

#include <string>

#include "gtest/gtest.h"

namespace muster::sim {
namespace {

TEST(TomorrowTest, UnknownFieldsOfAFutureVersionAreRelayedToANewMember) {
  Cluster cluster({});
  for (const char* name : {"today", "tomorrow", "newcomer"}) {
    cluster.config(cluster.AddHost(name)).seeds = {DefaultAddress(0)};
  }
  cluster.config(1).release = Tomorrow();
  cluster.Start(0);
  cluster.Start(1);
  cluster.RunFor(Duration::Seconds(2));
  ASSERT_TRUE(cluster.events().Send(1, {"config", "key", "value", true}).status.ok());
  cluster.RunFor(Duration::Seconds(2));
  ASSERT_TRUE(cluster.Leave(1).ok());
  cluster.RunFor(Duration::Seconds(5));
  cluster.Start(2);
  cluster.RunFor(Duration::Seconds(10));

  const core::MemberView* member = cluster.node(2).member(cluster.host(1).disk().id);
  ASSERT_NE(member, nullptr);
  EXPECT_EQ(member->attributes().more, Tomorrow().more);
  EXPECT_EQ(member->attributes().notes, Tomorrow().notes);
  EXPECT_TRUE(member->reason == wire::Reason::kOther);
  const auto values = cluster.events().port(2).retained();
  ASSERT_EQ(values.size(), 1U);
  EXPECT_EQ(values[0]->payload, "value");
  EXPECT_EQ(values[0]->unread, kEventFieldOfTomorrow);
}

}  // namespace
}  // namespace muster::sim
