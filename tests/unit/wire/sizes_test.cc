// The byte budget of a packet (proto/README.md), with numbers as large as a real cluster has.

#include <gtest/gtest.h>

#include <string>

#include "src/wire/codec.h"
#include "tests/unit/wire/sample_messages.h"

namespace muster::wire {
namespace {

using testing::kCluster;
using testing::SamplePacket;
using testing::SampleUpdate;

size_t Bytes(const Packet& packet) { return Codec(kCluster).OverheadBytes(packet); }

size_t Bytes(const Update& update) {
  std::string piece;
  return EncodeUpdate(update, &piece);
}

TEST(Sizes, Ping) {
  Packet ping = SamplePacket(PacketType::kPing);
  EXPECT_LE(Bytes(ping), 79u);
  ping.digests = {};  // until somebody sends an event, or has a service
  EXPECT_LE(Bytes(ping), 70u);
  ping.tombstones = ViewCell{UINT64_MAX, 10'000};  // one ping in 64
  EXPECT_LE(Bytes(ping), 96u);
}

TEST(Sizes, Ack) {
  Packet ack = SamplePacket(PacketType::kAck);
  EXPECT_LE(Bytes(ack), 70u);
  // Through a relay: names its subject, has no wish for the next probe.
  ack.target = testing::SampleId(2);
  ack.pace_ms = 0;
  EXPECT_LE(Bytes(ack), 84u);
}

TEST(Sizes, AnswersAreNoLargerThanWhatTheyAnswer) {
  EXPECT_LE(Bytes(SamplePacket(PacketType::kAck)), Bytes(SamplePacket(PacketType::kPing)));
  EXPECT_LE(Bytes(SamplePacket(PacketType::kNack)), Bytes(SamplePacket(PacketType::kPingRequest)));
}

TEST(Sizes, ShortUpdates) {
  const Update suspect = SampleUpdate();
  EXPECT_LE(Bytes(suspect), 40u);
  Update failed = SampleUpdate();
  failed.state = State::kFailed;
  failed.elapsed_ms = 0;
  failed.age_s = 3600;
  EXPECT_LE(Bytes(failed), 40u);
  Update alive = SampleUpdate();
  alive.state = State::kAlive;
  alive.reason = Reason::kNone;
  alive.by = 0;
  alive.elapsed_ms = 0;
  EXPECT_LE(Bytes(alive), 32u);
  std::string piece;
  EXPECT_LE(EncodeShortUpdate(suspect, &piece), 26u);
  EXPECT_LE(EncodeShortUpdate(failed, &piece), 32u) << "its counter has two bytes, its age two";
  EXPECT_LE(EncodeShortUpdate(alive, &piece), 23u);
}

// A full packet carries at least 28 suspicions.
TEST(Sizes, UpdatesInAPacket) {
  const size_t room = limits::kDatagramBytesMax - Bytes(SamplePacket(PacketType::kPing));
  EXPECT_GE(room / Bytes(SampleUpdate()), 28u);
}

// At rest an agent sends 1.1 pings and 1.1 acks a second, at most 250 bytes with IP and UDP
// headers.
TEST(Sizes, IdleTraffic) {
  constexpr size_t kIpAndUdpBytes = 28;
  const size_t pair = Bytes(SamplePacket(PacketType::kPing)) +
                      Bytes(SamplePacket(PacketType::kAck)) + 2 * kIpAndUdpBytes;
  EXPECT_LE(11 * pair / 10, 250u);
}

TEST(Sizes, TheLargestRecordFitsASealedAnswer) {
  Update update = testing::SampleFullUpdate();
  update.incarnation = Incarnation::Of(Incarnation::kEpochMax, Incarnation::kCounterTop);
  update.by = update.age_s = UINT32_MAX;
  update.elapsed_ms = update.away_ms = 0;  // a state has only one of the three times
  update.detail = UINT16_MAX;
  Attributes& attributes = *update.attributes;
  attributes.name.assign(limits::kNameBytesMax, 'n');
  attributes.address = Address::V6({0x20, 1}, UINT16_MAX);
  attributes.agent.assign(limits::kAgentBytesMax, 'a');
  attributes.more.assign(limits::kMoreBytesMax, 'm');
  attributes.tolerance_ms = attributes.notes = attributes.restart_grace_ms = UINT32_MAX;
  attributes.tags.assign(limits::kTagsMax, {"k", "v"});
  // Lengths from 128 on take two bytes.
  for (size_t i = 0; i < 3; ++i) attributes.tags[i].second.assign(i == 0 ? 151 : 150, 'v');
  Packet answer;
  answer.sender = update.id;
  answer.epoch = Incarnation::kEpochMax;
  answer.sequence = answer.answers = UINT32_MAX;
  answer.health = limits::kHealthMax;
  constexpr size_t kSealBytes = 36;
  EXPECT_LE(Bytes(answer) + Bytes(update) + kSealBytes, limits::kDatagramBytesMax);
}

}  // namespace
}  // namespace muster::wire
