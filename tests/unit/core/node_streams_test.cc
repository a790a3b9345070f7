// Streams from attackers: junk, messages in the wrong order, and floods.

#include <cstdint>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/node_harness.h"

namespace muster::core {
namespace {

using wire::Reject;
using wire::State;
using wire::StreamType;

wire::StreamMessage MessageOf(StreamType type) {
  wire::StreamMessage message;
  message.type = type;
  return message;
}

// Member `n` asks to join, under the name of member `name`.
wire::StreamMessage JoinAs(uint64_t n, uint64_t name) {
  wire::StreamMessage message = MessageOf(StreamType::kJoin);
  message.cluster = NodeHarness::kCluster;
  message.updates = {Full(n, kFirst, State::kAlive)};
  message.updates[0].attributes->name = AttributesOf(name).name;
  return message;
}

class NodeStreamsTest : public ::testing::Test {
 protected:
  NodeStreamsTest() {
    h_.Meet(3);
    h_.Run(Duration::Millis(10));
  }
  NodeHarness h_;
};

TEST_F(NodeStreamsTest, AProvenHostSpeaksForItselfOnly) {
  const Snapshot before(h_.node());
  wire::StreamMessage leave = MessageOf(StreamType::kLeave);
  leave.updates = {Short(2, kFirst, State::kLeft)};
  h_.Open(2, kStrangerAddress, IdOf(3));
  h_.Stream(2, 2, leave);
  EXPECT_TRUE(h_.Closes(2));
  EXPECT_EQ(h_.Rejected(Reject::kImpostor), 1u);
  // A datagram that takes a detour has the same sender as its stream.
  wire::StreamMessage detour = MessageOf(StreamType::kPacket);
  wire::Packet gossip;
  gossip.type = wire::PacketType::kGossip;
  gossip.updates = {Short(2, kFirst, State::kLeft)};
  detour.body = h_.Encode(2, gossip);
  h_.Open(4, kStrangerAddress, IdOf(3));
  h_.Stream(4, 3, detour);
  EXPECT_EQ(h_.Rejected(Reject::kStreamProtocol), 1u);
  EXPECT_EQ(Snapshot(h_.node()), before);
}

TEST_F(NodeStreamsTest, MessagesOutOfPlaceEndTheirStream) {
  const Snapshot before(h_.node());
  StreamId stream = 2;
  uint64_t count = 0;
  for (const StreamType type : {StreamType::kJoinAnswer, StreamType::kAck, StreamType::kSyncRecords,
                                StreamType::kReceipt, StreamType::kWrongCluster}) {
    wire::StreamMessage message = MessageOf(type);
    message.cluster = NodeHarness::kCluster;
    message.last = true;
    message.updates = {Full(9, kFirst, State::kAlive)};
    h_.Open(stream, kStrangerAddress);
    h_.Stream(stream, 77, message);
    EXPECT_TRUE(h_.Closes(stream)) << static_cast<int>(type);
    EXPECT_EQ(h_.Rejected(Reject::kStreamProtocol), ++count);
    h_.Stream(stream, 77, message);  // nobody listens any more
    EXPECT_TRUE(h_.effects().empty());
    stream += 2;
  }
  EXPECT_EQ(Snapshot(h_.node()), before);
}

TEST_F(NodeStreamsTest, RandomFramesEndTheirStream) {
  const Snapshot before(h_.node());
  Rng rng(9);
  for (StreamId stream = 2; stream < 400; stream += 2) {
    std::string body(1 + rng.Below(300), '\0');
    for (char& byte : body) byte = static_cast<char>(rng.Below(256));
    h_.Open(stream, kStrangerAddress);
    Effects effects;
    h_.node().HandleStreamMessage(h_.now(), stream, body, effects);
    ASSERT_EQ(effects.stream_actions().size(), 1u);
    EXPECT_EQ(effects.stream_actions()[0].verb, Effects::StreamVerb::kClose);
  }
  EXPECT_EQ(Snapshot(h_.node()), before);
  EXPECT_EQ(AllRejected(h_), 199u);
}

TEST_F(NodeStreamsTest, AWaitingJoinerMustNotSendOtherMessages) {
  wire::StreamMessage summary = MessageOf(StreamType::kSyncSummary);
  summary.last = true;
  wire::StreamMessage records = MessageOf(StreamType::kSyncRecords);
  records.last = true;
  const std::vector<std::vector<wire::StreamMessage>> afterwards = {
      {summary, records}, {JoinAs(9, 2)}, {MessageOf(StreamType::kPing)}};
  StreamId stream = 2;
  for (const std::vector<wire::StreamMessage>& messages : afterwards) {
    h_.Open(stream, h_.AddressOf(9));
    h_.Stream(stream, 9, JoinAs(9, 1));  // m1's name: m1 is asked
    ASSERT_FALSE(h_.Closes(stream));
    ASSERT_TRUE(h_.Frames(stream).empty());
    h_.Stream(stream, 9, messages[0]);
    EXPECT_TRUE(h_.Closes(stream));
    for (const wire::StreamMessage& message : messages) h_.Stream(stream, 9, message);
    EXPECT_TRUE(h_.effects().empty());
    // The probe of m1 ends, and nobody waits for it.
    h_.Run(Duration::Seconds(2), [&] { EXPECT_TRUE(h_.Frames(stream).empty()); });
    EXPECT_NE(h_.StateOf(1), State::kLeft);
    EXPECT_NE(h_.StateOf(2), State::kLeft);
    stream += 2;
  }
}

TEST_F(NodeStreamsTest, ASyncBegunBeforeTheDoorCannotEndTheStreamAtTheDoor) {
  wire::StreamMessage records = MessageOf(StreamType::kSyncRecords);
  records.last = true;
  h_.Open(2, h_.AddressOf(9));
  h_.Stream(2, 9, MessageOf(StreamType::kSyncSummary));  // more to come
  h_.Stream(2, 9, JoinAs(9, 1));
  h_.Stream(2, 9, records);
  h_.Run(Duration::Seconds(2));
  EXPECT_EQ(h_.node().member(IdOf(9)), nullptr);
}

TEST_F(NodeStreamsTest, AJoinThatConnectsAfterALeaveIsNotAsked) {
  Effects effects;
  const std::vector<Address> seeds = {kStrangerAddress};
  ASSERT_TRUE(h_.node().Join(h_.now(), seeds, effects).ok());
  ASSERT_EQ(effects.stream_actions().size(), 1u);
  const StreamId stream = effects.stream_actions()[0].stream;
  ASSERT_TRUE(h_.node().Leave(h_.now(), effects).ok());
  h_.Open(stream, kStrangerAddress);
  EXPECT_TRUE(h_.Frames(stream).empty());
  EXPECT_TRUE(h_.Closes(stream));
  EXPECT_EQ(h_.Count(EventType::kJoinTried), 1);
}

TEST(NodeFloodTest, ARepeatedSubjectIsOwedOnce) {
  NodeHarness h;
  h.Meet(3);
  h.Open(2, kStrangerAddress);
  wire::StreamMessage summary = MessageOf(StreamType::kSyncSummary);
  summary.updates.assign(1000, Short(1, kFirst - 1, State::kAlive));
  for (int i = 0; i < 20; ++i) h.Stream(2, 77, summary);
  summary.last = true;
  h.Stream(2, 77, summary);
  size_t records = 0;
  for (const wire::StreamMessage& frame : h.Frames(2)) records += frame.updates.size();
  EXPECT_EQ(records, 4u);
}

TEST(NodeFloodTest, SummariesBeyondAnyTableEndTheirStream) {
  Options options;
  options.members_max = 10;
  options.tombstones_max = 10;
  NodeHarness h(options);
  h.Open(2, kStrangerAddress);
  wire::StreamMessage summary = MessageOf(StreamType::kSyncSummary);
  for (uint64_t n = 1; n <= 100; ++n) summary.updates.push_back(Short(n, kFirst, State::kLeft));
  h.Stream(2, 77, summary);
  EXPECT_TRUE(h.Closes(2));
  EXPECT_EQ(h.Rejected(Reject::kLimit), 1u);
  EXPECT_LE(h.node().members().size(), 11u);
}

TEST(NodeFloodTest, StrangersCannotFillTheTableBeyondItsLimits) {
  Options options;
  options.members_max = 50;
  options.tombstones_max = 50;
  NodeHarness h(options);
  h.Join(77);
  for (uint64_t n = 1; n <= 400; n += 8) {
    std::vector<wire::Update> updates;
    for (uint64_t i = n; i < n + 4; ++i) updates.push_back(Full(i, kFirst, State::kAlive));
    for (uint64_t i = n + 4; i < n + 8; ++i) updates.push_back(Full(i, kFirst, State::kLeft));
    h.Introduce(77, updates);
  }
  EXPECT_EQ(h.node().members().up_count(), 50u);
  EXPECT_EQ(h.node().members().tombstone_count(), 50u);
  EXPECT_GT(h.Rejected(Reject::kTableFull), 0u);
  EXPECT_LE(h.node().queue_depth(), 100u);
}

}  // namespace
}  // namespace muster::core
