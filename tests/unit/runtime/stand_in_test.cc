#include "src/runtime/stand_in.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/runtime/loop.h"
#include "tests/unit/seal/agents.h"

namespace muster::runtime {
namespace {

class StandInTest : public testing::TestWithParam<seal::Encryption> {
 protected:
  void SetUp() override {
    for (UdpSocket* socket : {&inherited_, &peer_}) {
      ASSERT_TRUE(socket->Open(loop_.get(), Address::V4(0x7f000001, 0)).ok());
    }
    const auto take = [this](const Address& from, std::string_view bytes) {
      EXPECT_EQ(codec_.DecodePacket(sealer_.Open(from, bytes).datagram, &acks_.emplace_back()),
                wire::Reject::kNone);
    };
    ASSERT_TRUE(peer_.StartReading(take, nullptr).ok());
    identity_.id = {1, 2};
    identity_.epoch = 700;  // takes a byte more than that of the peer
    identity_.cluster = "default";
  }

  wire::Packet Ping(uint32_t sequence) const {
    wire::Packet ping;
    ping.type = wire::PacketType::kPing;
    ping.sender = {3, 4};
    ping.epoch = 1;
    ping.sequence = sequence;
    ping.target_prefix = identity_.id.hi;
    ping.from_run = 99;
    return ping;
  }
  // Returns the bytes on the wire.
  std::string Send(const wire::Packet& packet) {
    std::string plain;
    codec_.EncodePacket(packet, "", &plain);
    std::string bytes(sealer_.Seal(inherited_.bound(), identity_.id.hi, plain).bytes);
    peer_.Send(inherited_.bound(), bytes, 0);
    return bytes;
  }
  // Afterwards, the stand-in has read all earlier datagrams.
  bool IsPingAnswered(uint32_t sequence) {
    Send(Ping(sequence));
    return loop_.RunUntil([&] { return !acks_.empty() && acks_.back().answers == sequence; });
  }

  Loop loop_;
  UdpSocket inherited_;
  UdpSocket peer_;
  const seal::Holder holder_{{1}, GetParam()};
  seal::DatagramSealer sealer_{
      holder_.credentials(), {"default", {3, 4}, 1, 1}, &seal::StrongCipher()};
  wire::Codec codec_{"default"};
  core::Identity identity_;
  std::vector<wire::Packet> acks_;
};

TEST_P(StandInTest, AcknowledgesPingsWithTheIdentityOfThePreviousProcess) {
  StandIn stand_in(inherited_.fd(), identity_, holder_.credentials());
  ASSERT_TRUE(IsPingAnswered(5));
  EXPECT_EQ(acks_[0].type, wire::PacketType::kAck);
  EXPECT_EQ(acks_[0].sender, identity_.id);
  EXPECT_EQ(acks_[0].epoch, 699u);
  EXPECT_EQ(acks_[0].for_run, 99u);
  EXPECT_TRUE(stand_in.Finish().empty());
}

TEST_P(StandInTest, BuffersAllDatagramsThatItDoesNotAnswer) {
  StandIn stand_in(inherited_.fd(), identity_, holder_.credentials());
  wire::Packet gossip = Ping(1), for_another = Ping(2), shorter_than_an_ack = Ping(3);
  gossip.type = wire::PacketType::kGossip;
  gossip.target_prefix = shorter_than_an_ack.target_prefix = 0;
  for_another.target_prefix = 8;
  const std::vector<std::string> sent = {Send(gossip), Send(for_another),
                                         Send(shorter_than_an_ack)};
  ASSERT_TRUE(IsPingAnswered(4));
  EXPECT_EQ(acks_.size(), 1u);
  std::vector<std::string> held;
  for (const StandIn::Datagram& datagram : stand_in.Finish()) {
    EXPECT_EQ(datagram.from, peer_.bound());
    held.push_back(datagram.bytes);
  }
  EXPECT_EQ(held, sent);
}

TEST_P(StandInTest, BuffersALimitedNumberOfDatagrams) {
  StandIn stand_in(inherited_.fd(), identity_, holder_.credentials());
  for (uint32_t i = 1; i <= StandIn::kHeldMax + 1; ++i) {
    peer_.Send(inherited_.bound(), "junk", 0);
    ASSERT_TRUE(IsPingAnswered(i));
  }
  EXPECT_EQ(stand_in.Finish().size(), StandIn::kHeldMax);
}

TEST_P(StandInTest, ReleasesThePortAtItsTimeLimit) {
  const StandIn stand_in(inherited_.fd(), identity_, holder_.credentials(), /*limit_ms=*/1);
  const Address address = inherited_.bound();
  EXPECT_TRUE(loop_.RunUntil([&] { return inherited_.Open(loop_.get(), address).ok(); }));
}

INSTANTIATE_TEST_SUITE_P(Modes, StandInTest,
                         testing::Values(seal::Encryption::kOff, seal::Encryption::kOn));

}  // namespace
}  // namespace muster::runtime
