#include "src/wire/convert.h"

#include <gtest/gtest.h>

#include "proto/gossip.pb.h"
#include "src/wire/attributes.h"
#include "tests/unit/wire/generated.h"
#include "tests/unit/wire/sample_messages.h"

namespace muster::wire {
namespace {

using testing::Describe;

TEST(Convert, ClaimHoldsStateReasonAndCounter) {
  for (int state = 0; state < kStateCount; ++state) {
    for (int reason = 0; reason <= static_cast<int>(Reason::kReplaced); ++reason) {
      for (const uint64_t counter : {uint64_t{0}, uint64_t{1}, Incarnation::kCounterTop}) {
        Update update = testing::SampleUpdate();
        update.state = static_cast<State>(state);
        update.reason = static_cast<Reason>(reason);
        update.incarnation = Incarnation::Of(3, counter);
        proto::Update message;
        ToProto(update, &message);
        EXPECT_EQ(message.claim(),
                  static_cast<uint64_t>(state) + 8 * static_cast<uint64_t>(reason) + 128 * counter);
        Update back;
        ASSERT_EQ(FromProto(message, {}, &back), Reject::kNone);
        EXPECT_EQ(Describe(back), Describe(update));
      }
    }
  }
}

TEST(Convert, TheHashTravelsOnlyWithoutTheAttributes) {
  proto::Update message;
  ToProto(testing::SampleUpdate(), &message);
  EXPECT_EQ(message.attributes_hash(), testing::SampleUpdate().attributes_hash);
  EXPECT_FALSE(message.has_attributes());
  message.Clear();
  ToProto(testing::SampleFullUpdate(), &message);
  EXPECT_EQ(message.attributes_hash(), 0u);
  // A hash from the sender is ignored.
  message.set_attributes_hash(7);
  Update back;
  ASSERT_EQ(FromProto(message, {}, &back), Reject::kNone);
  EXPECT_EQ(back.attributes_hash, AttributesHash(*back.attributes));
}

TEST(Convert, DecodingAPacketKeepsTheMemoryOfItsVectors) {
  Packet packet = testing::SamplePacket(PacketType::kPull);
  packet.updates.resize(30);
  const size_t ids = packet.wanted.capacity();
  const proto::Packet message = testing::AsGenerated(testing::SamplePacket(PacketType::kGossip));
  ASSERT_EQ(FromProto(message, &packet), Reject::kNone);
  EXPECT_EQ(Describe(packet), Describe(testing::SamplePacket(PacketType::kGossip)));
  EXPECT_GE(packet.updates.capacity(), 30u);
  EXPECT_EQ(packet.wanted.capacity(), ids);
}

TEST(Convert, APullMayNameHalfAnId) {
  Packet pull = testing::SamplePacket(PacketType::kPull);
  pull.wanted = {{1, 0}, {0, 2}};
  Packet back;
  ASSERT_EQ(FromProto(testing::AsGenerated(pull), &back), Reject::kNone);
  EXPECT_EQ(back.wanted, pull.wanted);
}

}  // namespace
}  // namespace muster::wire
