#include <gtest/gtest.h>

#include "src/core/joining/doorkeeper.h"

namespace muster::core {
namespace {

const HostId kJoiner{1, 1};
const HostId kHolder{2, 1};
const HostId kStrangerId{3, 1};

Doorkeeper::Visitor MakeVisitor(const HostId& holder) {
  Doorkeeper::Visitor visitor;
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
    bool is_refused;
  };
  const Case cases[] = {
      {"the holder answers", kHolder, {true, kHolder, 55}, true},
      {"the holder answers by datagram", kHolder, {true, kHolder, 0}, true},
      {"nobody answers", kHolder, {}, false},
      {"the joiner itself answers", kHolder, {true, kJoiner, 1000}, false},
      {"a stranger answers", kHolder, {true, kStrangerId, 7}, false},
      {"a clone answers", kJoiner, {true, kJoiner, 999}, true},
      {"the same run answers at the old address", kJoiner, {true, kJoiner, 1000}, false},
      {"the old address is silent", kJoiner, {}, false},
  };
  for (const Case& c : cases) {
    EXPECT_EQ(MakeVisitor(c.holder).IsRefusedBy(c.answer), c.is_refused) << c.story;
  }
}

}  // namespace
}  // namespace muster::core
