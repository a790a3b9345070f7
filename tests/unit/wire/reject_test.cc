// Bytes that a broken or hostile peer could send behind a sound checksum, and the reason for which
// each is rejected.

#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>

#include "proto/gossip.pb.h"
#include "src/wire/codec.h"
#include "src/wire/limits.h"
#include "tests/unit/wire/generated.h"
#include "tests/unit/wire/sample_messages.h"

namespace muster::wire {
namespace {

using testing::AsGenerated;
using testing::Envelope;
using testing::kCluster;
using testing::SampleFullUpdate;
using testing::SamplePacket;
using testing::SampleStreamMessage;

// A valid packet of that type with one full update.
proto::Packet ValidPacket(PacketType type) {
  Packet packet = SamplePacket(type);
  packet.updates = {SampleFullUpdate()};
  return AsGenerated(packet);
}

proto::StreamMessage ValidMessage(StreamType type) {
  return AsGenerated(SampleStreamMessage(type));
}

struct PacketCase {
  const char* what;
  PacketType type;
  std::function<void(proto::Packet*)> change;
  Reject expected;
};

template <typename Case>
std::string NameOf(const ::testing::TestParamInfo<Case>& entry) {
  std::string id(entry.param.what);
  for (char& c : id) {
    if (!isalnum(static_cast<unsigned char>(c))) c = '_';
  }
  return id;
}

class RejectedPacket : public ::testing::TestWithParam<PacketCase> {};

TEST_P(RejectedPacket, HasItsReason) {
  proto::Packet message = ValidPacket(GetParam().type);
  Codec codec(kCluster);
  Packet decoded;
  ASSERT_EQ(codec.DecodePacket(Envelope(kCluster, message.SerializeAsString()), &decoded),
            Reject::kNone);
  GetParam().change(&message);
  const Reject reject =
      codec.DecodePacket(Envelope(kCluster, message.SerializeAsString()), &decoded);
  EXPECT_STREQ(RejectName(reject), RejectName(GetParam().expected));
}

proto::Update* FirstUpdate(proto::Packet* packet) { return packet->mutable_updates(0); }
proto::Attributes* FirstAttributes(proto::Packet* packet) {
  return FirstUpdate(packet)->mutable_attributes();
}
void ClearTarget(proto::Packet* packet) {
  packet->clear_target_hi();
  packet->clear_target_lo();
}
constexpr uint64_t kEpochTooHigh = Incarnation::kEpochMax + 1;

const PacketCase kHeadCases[] = {
    {"no type", PacketType::kPing, [](auto* p) { p->set_type(0); }, Reject::kMalformed},
    {"unknown type", PacketType::kPing, [](auto* p) { p->set_type(9); }, Reject::kMalformed},
    {"no sender", PacketType::kGossip,
     [](auto* p) {
       p->set_sender_hi(0);
       p->set_sender_lo(0);
     },
     Reject::kMalformed},
    {"epoch beyond 40 bits", PacketType::kPing, [](auto* p) { p->set_epoch(kEpochTooHigh); },
     Reject::kMalformed},
    {"health", PacketType::kPing, [](auto* p) { p->set_health(limits::kHealthMax + 1); },
     Reject::kLimit},
    {"view count alone", PacketType::kAck, [](auto* p) { p->clear_view_hash(); },
     Reject::kMalformed},
    {"tombstone count alone", PacketType::kPing, [](auto* p) { p->set_tombstones_count(1); },
     Reject::kMalformed},
    {"ring beyond a byte", PacketType::kPing, [](auto* p) { p->set_ring(256); },
     Reject::kMalformed},
    {"ack without answers", PacketType::kAck, [](auto* p) { p->clear_answers(); },
     Reject::kMalformed},
    {"nack without answers", PacketType::kNack, [](auto* p) { p->clear_answers(); },
     Reject::kMalformed},
    {"pace beyond 16 bits", PacketType::kAck, [](auto* p) { p->set_pace_ms(65'536); },
     Reject::kMalformed},
    {"pull of nobody", PacketType::kPull, [](auto* p) { p->clear_wanted(); }, Reject::kMalformed},
    {"pull of half an id", PacketType::kPull, [](auto* p) { p->add_wanted(1); },
     Reject::kMalformed},
    {"pull of the zero id", PacketType::kPull,
     [](auto* p) {
       p->add_wanted(0);
       p->add_wanted(0);
     },
     Reject::kMalformed},
};
INSTANTIATE_TEST_SUITE_P(Head, RejectedPacket, ::testing::ValuesIn(kHeadCases), NameOf<PacketCase>);

const PacketCase kVotesCases[] = {
    {"request without subject", PacketType::kVoteRequest, ClearTarget, Reject::kMalformed},
    {"vote without subject", PacketType::kVote, ClearTarget, Reject::kMalformed},
    {"no vote", PacketType::kVote, [](auto* p) { p->clear_vote(); }, Reject::kMalformed},
};
INSTANTIATE_TEST_SUITE_P(Votes, RejectedPacket, ::testing::ValuesIn(kVotesCases),
                         NameOf<PacketCase>);

const PacketCase kPingRequestCases[] = {
    {"no target", PacketType::kPingRequest, ClearTarget, Reject::kMalformed},
    {"no address", PacketType::kPingRequest, [](auto* p) { p->clear_target_ip(); }, Reject::kName},
    {"five bytes of address", PacketType::kPingRequest, [](auto* p) { p->set_target_ip("abcde"); },
     Reject::kName},
    {"port 0", PacketType::kPingRequest, [](auto* p) { p->set_target_port(0); }, Reject::kName},
    {"port beyond 16 bits", PacketType::kPingRequest, [](auto* p) { p->set_target_port(65'536); },
     Reject::kName},
    {"multicast", PacketType::kPingRequest,
     [](auto* p) { p->set_target_ip(std::string("\xe0\x00\x00\x01", 4)); }, Reject::kName},
    {"multicast v6", PacketType::kPingRequest,
     [](auto* p) { p->set_target_ip(std::string(16, '\xff')); }, Reject::kName},
    {"broadcast", PacketType::kPingRequest,
     [](auto* p) { p->set_target_ip(std::string(4, '\xff')); }, Reject::kName},
    {"unspecified", PacketType::kPingRequest,
     [](auto* p) { p->set_target_ip(std::string(4, '\0')); }, Reject::kName},
};
INSTANTIATE_TEST_SUITE_P(PingRequest, RejectedPacket, ::testing::ValuesIn(kPingRequestCases),
                         NameOf<PacketCase>);

// A later version can have written it. So it costs only itself.
class UnreadUpdate : public RejectedPacket {};

TEST_P(UnreadUpdate, IsLeftOut) {
  proto::Packet message = ValidPacket(GetParam().type);
  *message.add_updates() = message.updates(0);
  GetParam().change(&message);
  Codec codec(kCluster);
  Packet decoded;
  ASSERT_EQ(codec.DecodePacket(Envelope(kCluster, message.SerializeAsString()), &decoded),
            Reject::kNone);
  EXPECT_STREQ(RejectName(decoded.unread), RejectName(GetParam().expected));
  ASSERT_EQ(decoded.updates.size(), 1u);
  EXPECT_EQ(decoded.updates[0].attributes, SampleFullUpdate().attributes);
}

const PacketCase kUpdatesCases[] = {
    {"about nobody", PacketType::kPing,
     [](auto* p) {
       FirstUpdate(p)->clear_id_hi();
       FirstUpdate(p)->clear_id_lo();
     },
     Reject::kMalformed},
    {"half an id with attributes", PacketType::kPing,
     [](auto* p) { FirstUpdate(p)->clear_id_lo(); }, Reject::kMalformed},
    {"epoch beyond 40 bits", PacketType::kPing,
     [](auto* p) { FirstUpdate(p)->set_epoch(kEpochTooHigh); }, Reject::kMalformed},
    {"state 7", PacketType::kPing, [](auto* p) { FirstUpdate(p)->set_claim(7); },
     Reject::kMalformed},
    {"counter beyond 24 bits", PacketType::kPing,
     [](auto* p) { FirstUpdate(p)->set_claim(1u << 31); }, Reject::kMalformed},
    {"no name", PacketType::kPing, [](auto* p) { FirstAttributes(p)->clear_name(); },
     Reject::kName},
    {"name with a space", PacketType::kPing, [](auto* p) { FirstAttributes(p)->set_name("web 1"); },
     Reject::kName},
    {"no address", PacketType::kPing, [](auto* p) { FirstAttributes(p)->clear_ip(); },
     Reject::kName},
    {"17 bytes of address", PacketType::kPing,
     [](auto* p) { FirstAttributes(p)->set_ip(std::string(17, '1')); }, Reject::kName},
    {"port 0", PacketType::kPing, [](auto* p) { FirstAttributes(p)->clear_port(); }, Reject::kName},
    {"agent with a newline", PacketType::kPing,
     [](auto* p) { FirstAttributes(p)->set_agent("1\n"); }, Reject::kName},
    {"tag without a key", PacketType::kPing,
     [](auto* p) { FirstAttributes(p)->mutable_tags(0)->clear_key(); }, Reject::kName},
    {"tag twice", PacketType::kPing,
     [](auto* p) { FirstAttributes(p)->mutable_tags(1)->set_key("role"); }, Reject::kName},
    {"tags out of order", PacketType::kPing,
     [](auto* p) { FirstAttributes(p)->mutable_tags(1)->set_key("a"); }, Reject::kName},
    {"tag value with escape", PacketType::kPing,
     [](auto* p) { FirstAttributes(p)->mutable_tags(1)->set_value("\x1b[2J"); }, Reject::kName},
};
INSTANTIATE_TEST_SUITE_P(Updates, UnreadUpdate, ::testing::ValuesIn(kUpdatesCases),
                         NameOf<PacketCase>);

struct StreamCase {
  const char* what;
  StreamType type;
  std::function<void(proto::StreamMessage*)> change;
  Reject expected;
};

class RejectedFrame : public ::testing::TestWithParam<StreamCase> {};

TEST_P(RejectedFrame, HasItsReason) {
  proto::StreamMessage message = ValidMessage(GetParam().type);
  Codec codec(kCluster);
  StreamMessage decoded;
  ASSERT_EQ(codec.DecodeFrame(Envelope(kCluster, message.SerializeAsString()), &decoded),
            Reject::kNone);
  GetParam().change(&message);
  const Reject reject =
      codec.DecodeFrame(Envelope(kCluster, message.SerializeAsString()), &decoded);
  EXPECT_STREQ(RejectName(reject), RejectName(GetParam().expected));
}

const StreamCase kTableCases[] = {
    {"no type", StreamType::kPing, [](auto* m) { m->set_type(0); }, Reject::kMalformed},
    {"half a sender", StreamType::kAck, [](auto* m) { m->clear_sender_lo(); }, Reject::kMalformed},
    {"unknown type", StreamType::kPing, [](auto* m) { m->set_type(13); }, Reject::kMalformed},
    {"no sender", StreamType::kAck,
     [](auto* m) {
       m->clear_sender_hi();
       m->clear_sender_lo();
     },
     Reject::kMalformed},
    {"epoch beyond 40 bits", StreamType::kAck, [](auto* m) { m->set_epoch(kEpochTooHigh); },
     Reject::kMalformed},
    {"view count alone", StreamType::kJoinAnswer, [](auto* m) { m->clear_view_hash(); },
     Reject::kMalformed},
    {"join without a cluster", StreamType::kJoin, [](auto* m) { m->clear_cluster(); },
     Reject::kMalformed},
    {"join with a cluster of control bytes", StreamType::kJoin,
     [](auto* m) { m->set_cluster("a\x07"); }, Reject::kName},
    {"join without an update", StreamType::kJoin, [](auto* m) { m->clear_updates(); },
     Reject::kMalformed},
    {"join for another", StreamType::kJoin, [](auto* m) { m->mutable_updates(0)->set_id_hi(1); },
     Reject::kMalformed},
    {"join of a suspect", StreamType::kJoin,
     [](auto* m) { m->mutable_updates(0)->set_claim(static_cast<uint32_t>(State::kSuspect)); },
     Reject::kMalformed},
    {"join without attributes", StreamType::kJoin,
     [](auto* m) { m->mutable_updates(0)->clear_attributes(); }, Reject::kMalformed},
    {"wrong cluster without a name", StreamType::kWrongCluster, [](auto* m) { m->clear_cluster(); },
     Reject::kMalformed},
    {"answer without a verdict", StreamType::kJoinAnswer, [](auto* m) { m->clear_verdict(); },
     Reject::kMalformed},
    {"answer with an epoch beyond 40 bits", StreamType::kJoinAnswer,
     [](auto* m) { m->set_epoch_known(kEpochTooHigh); }, Reject::kMalformed},
    {"refusal without the other", StreamType::kJoinAnswer,
     [](auto* m) {
       m->clear_other_hi();
       m->clear_other_lo();
     },
     Reject::kMalformed},
    {"refusal with a bad name", StreamType::kJoinAnswer, [](auto* m) { m->set_other_name("a b"); },
     Reject::kName},
    {"refusal with a bad address", StreamType::kJoinAnswer, [](auto* m) { m->set_other_port(0); },
     Reject::kName},
    {"seen as a bad address", StreamType::kJoinAnswer, [](auto* m) { m->set_seen_as_ip("12345"); },
     Reject::kName},
    {"half an id", StreamType::kSyncRecords, [](auto* m) { m->add_wanted(1); }, Reject::kMalformed},
    {"cells of another number", StreamType::kSyncCells, [](auto* m) { m->add_hashes(1); },
     Reject::kMalformed},
    {"more ranges than any", StreamType::kSyncCells,
     [](auto* m) { m->set_range_bits(limits::kRangeBitsMax + 1); }, Reject::kLimit},
    {"range bits beyond a shift", StreamType::kSyncCells, [](auto* m) { m->set_range_bits(66); },
     Reject::kLimit},
    {"split without a leaf", StreamType::kSyncSplit,
     [](auto* m) { m->mutable_hashes()->RemoveLast(); }, Reject::kMalformed},
    {"split out of order", StreamType::kSyncSplit, [](auto* m) { m->set_ranges(1, 0); },
     Reject::kMalformed},
    {"leaf beyond all", StreamType::kSyncPrints,
     [](auto* m) { m->set_ranges(2, limits::kLeavesMax); }, Reject::kLimit},
    {"prints out of order", StreamType::kSyncPrints, [](auto* m) { m->set_ranges(0, 8); },
     Reject::kMalformed},
    {"a leaf without its size", StreamType::kSyncPrints,
     [](auto* m) { m->mutable_range_sizes()->RemoveLast(); }, Reject::kMalformed},
    {"a print without a leaf", StreamType::kSyncPrints, [](auto* m) { m->add_hashes(1); },
     Reject::kMalformed},
    {"a print without an epoch", StreamType::kSyncPrints,
     [](auto* m) { m->mutable_epochs()->RemoveLast(); }, Reject::kMalformed},
    {"a print without its incarnation", StreamType::kSyncPrints,
     [](auto* m) {
       m->mutable_epochs()->RemoveLast();
       m->mutable_counters()->RemoveLast();
     },
     Reject::kMalformed},
    {"a print of an epoch beyond 40 bits", StreamType::kSyncPrints,
     [](auto* m) { m->set_epochs(0, kEpochTooHigh); }, Reject::kMalformed},
    {"a print of a counter beyond 24 bits", StreamType::kSyncPrints,
     [](auto* m) { m->set_counters(0, 1u << 24); }, Reject::kMalformed},
    {"attributes in common without a port", StreamType::kSyncRecords,
     [](auto* m) { m->mutable_common()->clear_port(); }, Reject::kMalformed},
    {"a port in common that is none", StreamType::kSyncRecords,
     [](auto* m) { m->mutable_common()->set_port(65'536); }, Reject::kMalformed},
    {"a release in common that is too long", StreamType::kSyncRecords,
     [](auto* m) { m->mutable_common()->set_agent(std::string(33, 'a')); }, Reject::kLimit},
    {"attributes without a port where none is common", StreamType::kJoin,
     [](auto* m) {
       auto* own = m->mutable_updates(0);
       own->mutable_attributes()->clear_port();
     },
     Reject::kMalformed},
    {"sizes whose sum wraps", StreamType::kSyncPrints,
     [](auto* m) {
       m->set_range_sizes(0, UINT32_MAX);
       m->set_range_sizes(1, 3);
     },
     Reject::kMalformed},
    {"leave without an update", StreamType::kLeave, [](auto* m) { m->clear_updates(); },
     Reject::kMalformed},
};
INSTANTIATE_TEST_SUITE_P(Table, RejectedFrame, ::testing::ValuesIn(kTableCases),
                         NameOf<StreamCase>);

TEST(LaterVersion, LosesOnlyWhatIsNew) {
  Codec codec(kCluster);
  proto::Packet packet = ValidPacket(PacketType::kPing);
  const auto decode = [&] {
    Packet decoded;
    EXPECT_EQ(codec.DecodePacket(Envelope(kCluster, packet.SerializeAsString()), &decoded),
              Reject::kNone);
    return decoded;
  };
  FirstUpdate(&packet)->set_claim(static_cast<uint32_t>(State::kFailed) | 15 << 3);
  EXPECT_EQ(decode().updates[0].state, State::kFailed);
  EXPECT_EQ(decode().updates[0].reason, Reason::kOther);
  FirstAttributes(&packet)->set_notes(1u << 20 | kNoUdp);
  EXPECT_EQ(decode().updates[0].attributes->notes, 1u << 20 | kNoUdp) << "the hash covers them";
  packet.set_type(static_cast<uint32_t>(PacketType::kVote));
  packet.set_vote(5);
  EXPECT_EQ(decode().type, PacketType::kGossip);
  packet.set_type(100);
  EXPECT_EQ(decode().type, PacketType::kGossip);
  EXPECT_EQ(decode().updates.size(), 1u);

  proto::StreamMessage message = ValidMessage(StreamType::kSyncSummary);
  const int known = message.updates_size();
  message.add_updates();
  message.add_updates()->set_id_hi(1);
  StreamMessage frame;
  ASSERT_EQ(codec.DecodeFrame(Envelope(kCluster, message.SerializeAsString()), &frame),
            Reject::kNone);
  EXPECT_EQ(frame.updates.size(), static_cast<size_t>(known));
  EXPECT_EQ(frame.unread, Reject::kMalformed);
  message.set_type(100);
  ASSERT_EQ(codec.DecodeFrame(Envelope(kCluster, message.SerializeAsString()), &frame),
            Reject::kNone);
  EXPECT_EQ(frame.type, StreamType::kUnknown);
}

TEST(LaterVersion, ARecordBeyondALimitCostsOnlyItself) {
  proto::Packet packet = ValidPacket(PacketType::kPing);
  *packet.add_updates() = packet.updates(0);
  *packet.add_updates() = packet.updates(0);
  for (int i = 0; i < 40; ++i) packet.mutable_updates(1)->mutable_attributes()->add_tags();
  Packet decoded;
  ASSERT_EQ(Codec(kCluster).DecodePacket(Envelope(kCluster, packet.SerializeAsString()), &decoded),
            Reject::kNone);
  EXPECT_EQ(decoded.type, PacketType::kPing);
  EXPECT_EQ(decoded.updates.size(), 2u);
  EXPECT_EQ(decoded.unread, Reject::kLimit);
}

TEST(LaterVersion, ARefusalSpeaksInPlainText) {
  proto::StreamMessage message = ValidMessage(StreamType::kJoinAnswer);
  message.set_verdict(77);
  message.set_version("9.0.0");
  message.set_text("no\x1b[2J\xc2\x9b");
  StreamMessage frame;
  ASSERT_EQ(Codec(kCluster).DecodeFrame(Envelope(kCluster, message.SerializeAsString()), &frame),
            Reject::kNone);
  EXPECT_EQ(frame.verdict, JoinVerdict::kOther);
  EXPECT_EQ(frame.version, "9.0.0");
  EXPECT_EQ(frame.text, "no?[2J??");
}

TEST(RejectedEnvelope, HasItsReason) {
  std::string good;
  Codec codec(kCluster);
  codec.EncodePacket(SamplePacket(PacketType::kPing), "", &good);
  std::string newer = good;
  newer[0] = 2;
  std::string sealed = good;
  sealed[1] = kFlagSealed;
  const struct {
    std::string bytes;
    Reject expected;
  } table[] = {
      {"", Reject::kTooShort},
      {good.substr(0, kHeaderBytes + kChecksumBytes - 1), Reject::kTooShort},
      {newer, Reject::kVersion},
      {sealed, Reject::kFlags},
      {Envelope("staging", "x"), Reject::kCluster},
      {good + "x", Reject::kChecksum},
      {Envelope(kCluster, ""), Reject::kMalformed},
      {Envelope(kCluster, "\xff"), Reject::kMalformed},
      {Envelope(kCluster, std::string(100, '\xff')), Reject::kMalformed},
      // A group that never ends.
      {Envelope(kCluster, std::string(100, '\x0b')), Reject::kMalformed},
      // A length beyond the end, in the head and in an update.
      {Envelope(kCluster, std::string(100, '\x7a')), Reject::kMalformed},
      {Envelope(kCluster, "\x7a\xff\xff\xff\xff\x0f" + std::string(100, 'x')), Reject::kMalformed}};
  std::set<Reject> reached;
  for (const auto& [bytes, expected] : table) {
    Packet packet;
    StreamMessage message;
    EXPECT_STREQ(RejectName(codec.DecodePacket(bytes, &packet)), RejectName(expected));
    EXPECT_STREQ(RejectName(codec.DecodeFrame(bytes, &message)), RejectName(expected));
    reached.insert(expected);
  }
  EXPECT_EQ(reached.size(), 6u);
}

}  // namespace
}  // namespace muster::wire
