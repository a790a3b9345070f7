#include <gtest/gtest.h>

#include "src/core/joining/doorkeeper.h"

namespace muster::core {
namespace {

const HostId kJoiner{1, 1};
const HostId kHolder{2, 1};
const HostId kStrangerId{3, 1};

Door::Visitor MakeVisitor(const HostId& holder) {
  Door::Visitor visitor;
  visitor.joiner.id = kJoiner;
  visitor.joiner.attributes = wire::Attributes();
  visitor.joiner.attributes->boot = 1000;
  visitor.holder = holder;
  return visitor;
}

TEST(DoorTest, TheAnswerAtTheHoldersAddressDecides) {
  struct Case {
    const char* story;
    HostId holder;
    ProbeAnswer answer;
    Door::Decision decision;
  };
  const Case cases[] = {
      {"the holder answers", kHolder, {true, kHolder, 55}, Door::Decision::kRefuse},
      {"the holder answers by datagram", kHolder, {true, kHolder, 0}, Door::Decision::kRefuse},
      {"nobody answers", kHolder, {}, Door::Decision::kReplace},
      {"the joiner itself answers", kHolder, {true, kJoiner, 1000}, Door::Decision::kReplace},
      {"a stranger answers", kHolder, {true, kStrangerId, 7}, Door::Decision::kReplace},
      {"a clone answers", kJoiner, {true, kJoiner, 999}, Door::Decision::kRefuse},
      {"the same run answers at the old address",
       kJoiner,
       {true, kJoiner, 1000},
       Door::Decision::kReplace},
      {"the old address is silent", kJoiner, {}, Door::Decision::kReplace},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(Door::Decide(MakeVisitor(c.holder), c.answer), c.decision) << c.story;
  }
}

}  // namespace
}  // namespace muster::core
