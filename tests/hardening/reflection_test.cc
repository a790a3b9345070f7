// T-4: agents cannot be used to flood a third party. The victim never gets more packets or bytes
// than the attacker has sent in its name.

#include <gtest/gtest.h>

#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/seal/host_key.h"
#include "src/wire/codec.h"
#include "src/wire/message.h"
#include "tests/e2e/cluster_test.h"
#include "tests/e2e/harness/own_network.h"
#include "tests/e2e/harness/waiting.h"
#include "tests/e2e/raw_socket.h"
#include "tests/hardening/forger.h"
#include "tests/testing/forge.h"

namespace muster::hardening {
namespace {

using wire::PacketType;

constexpr char kVictim[] = "127.0.9.9";  // packets to it are counted and dropped
constexpr char kAttacker[] = "127.0.8.8";
constexpr uint64_t kHeaderBytes = 28;  // of IP and UDP

class Reflection : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(cluster_.StartChain(4));
    ASSERT_OK(filter_.Blackhole({kVictim}));
    for (size_t i = 0; i < cluster_.size(); ++i) {
      ids_.push_back(*HostId::FromHex(cluster_[0].Members()[cluster_[i].name()].id));
    }
  }

  e2e::Counter AtVictim() { return filter_.dropped().value_or(e2e::Counter()); }
  // Whatever the agents still have to say comes within the time of a probe and its repetitions.
  void WaitForAll() {
    e2e::HoldsFor(Duration::Seconds(5), [] { return true; });
  }
  static wire::Update LiveMemberAtVictim(const HostId& id, uint64_t n) {
    wire::Update update;
    update.id = id;
    update.incarnation = Incarnation::Of(1, 0);
    update.attributes = testing::TestAttributes(absl::StrCat("ghost", n), victim());
    update.attributes_hash = wire::AttributesHash(*update.attributes);
    return update;
  }
  static Address victim() { return Address::Parse(kVictim).value(); }

  e2e::Cluster cluster_;
  e2e::PacketFilter filter_;
  std::vector<HostId> ids_;
  wire::Codec codec_{"default"};
};

// Valid packets of every type, in the name of a stranger and of each member, with and without news.
TEST_F(Reflection, SpoofedDatagramsAreNotAmplified) {
  absl::StatusOr<Forger> forger = Forger::Open();
  ASSERT_OK(forger.status());
  std::vector<std::string> payloads;
  std::vector<HostId> senders = ids_;
  senders.push_back(testing::TestId(77));
  for (int type = 1; type < wire::kPacketTypes; ++type) {
    for (const HostId& sender : senders) {
      for (uint64_t updates = 0; updates < 4; ++updates) {
        wire::Packet packet;
        packet.type = static_cast<PacketType>(type);
        packet.sender = sender;
        packet.epoch = 1;
        packet.sequence = static_cast<uint32_t>(1000 + payloads.size());
        packet.target = ids_[1];
        packet.target_address = victim();
        packet.view = wire::ViewCell{5, 1};
        packet.vote = wire::Vote::kFor;
        packet.part = 1;
        packet.wanted = ids_;
        for (uint64_t n = 1; n <= updates; ++n) {
          packet.updates.push_back(LiveMemberAtVictim(testing::TestId(n), n));
        }
        std::string bytes;
        codec_.EncodePacket(packet, "", &bytes);
        payloads.push_back(bytes);
      }
    }
  }
  uint64_t sent_bytes = 0;
  const uint64_t count = payloads.size() * cluster_.size();
  forger->Send(count, 500, [&](uint64_t number, Datagram* datagram) {
    datagram->from = victim();
    datagram->to = Address::Parse(cluster_[number % cluster_.size()].ip()).value();
    datagram->payload = payloads[number / cluster_.size()];
    sent_bytes += kHeaderBytes + datagram->payload.size();
  });
  WaitForAll();
  const e2e::Counter reflected = AtVictim();
  std::cout << count << " packets, " << sent_bytes << " bytes sent; " << reflected.packets
            << " packets, " << reflected.bytes << " bytes reflected\n";
  EXPECT_GT(reflected.packets, 0u) << "pings must be answered, so this proves little";
  EXPECT_LE(reflected.packets, count);
  EXPECT_LE(reflected.bytes, sent_bytes);
}

// A joiner may name any address as its own. Only the door tries it, and nobody hears of it.
TEST_F(Reflection, AJoinerThatNamesTheVictimCostsItAHandfulOfPackets) {
  constexpr uint64_t kJoins = 20;
  constexpr uint64_t kPacketsEachMax = 8;
  std::vector<e2e::RawTcp> joiners;
  for (uint64_t n = 1; n <= kJoins; ++n) {
    const seal::HostKey key = seal::HostKey::Make();
    wire::StreamMessage join;
    join.type = wire::StreamType::kJoin;
    join.sender = key.id();
    join.epoch = 1;
    join.boot = 1;
    join.cluster = "default";
    join.updates = {LiveMemberAtVictim(key.id(), n)};
    std::string bytes;
    codec_.EncodeFrame(join, "", &bytes);
    absl::StatusOr<e2e::RawTcp> joiner = e2e::RawTcp::Open(kAttacker, cluster_[0].ip());
    ASSERT_OK(joiner.status());
    ASSERT_TRUE(joiner->Greet(key));
    ASSERT_TRUE(joiner->Send(bytes));
    joiners.push_back(*std::move(joiner));
  }
  for (e2e::RawTcp& joiner : joiners) {
    EXPECT_TRUE(joiner.ReadExactly(4, kTestDeadline).has_value()) << "no refusal";
  }
  WaitForAll();
  const e2e::Counter reflected = AtVictim();
  std::cout << kJoins << " joins; " << reflected.packets << " packets, " << reflected.bytes
            << " bytes at the victim\n";
  EXPECT_LE(reflected.packets, kJoins * kPacketsEachMax);
  EXPECT_EQ(cluster_[0].Members().size(), cluster_.size());
}

}  // namespace
}  // namespace muster::hardening
