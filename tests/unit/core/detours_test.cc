#include "src/core/detours/detours.h"

#include "gtest/gtest.h"
#include "src/wire/attributes.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::PacketType;
using Verb = Effects::StreamVerb;

class DetoursHarness : public PartHarness {
 public:
  DetoursHarness()
      : streams(&turn), sources(&turn, view, &streams), detours(&turn, view, &streams, &sources) {
    Meet(3);
  }

  // Member `n` says of itself whether it lacks UDP.
  void SetNote(uint64_t n, uint64_t counter, bool lacks_udp) {
    wire::Update claim = Full(n, kFirst + counter, wire::State::kAlive);
    claim.attributes->notes = lacks_udp ? uint32_t{wire::kNoUdp} : 0;
    claim.attributes_hash = wire::AttributesHash(*claim.attributes);
    Merge(claim);
  }
  void Send(uint64_t to, PacketType type) {
    turn.out.Draft(type).target = IdOf(3);
    turn.out.Send(AddressOf(to));
  }

  Streams streams;
  Sources sources;
  Detours detours;

 protected:
  void React(const Change& change, const wire::Update&) override { detours.OnChange(change); }
};

TEST(DetoursTest, DatagramsToAMemberWithoutUdpGoByOneStream) {
  DetoursHarness h;
  h.SetNote(1, 1, true);
  h.Send(1, PacketType::kVoteRequest);
  h.Send(1, PacketType::kVoteRequest);
  h.Send(2, PacketType::kVoteRequest);
  EXPECT_EQ(h.Packets().size(), 1u) << "to member 2";
  const std::vector<StreamId> opened = h.Streamed(Verb::kOpen);
  ASSERT_EQ(opened.size(), 1u);
  const std::vector<wire::StreamMessage> frames = h.Frames(opened[0]);
  ASSERT_EQ(frames.size(), 2u);
  wire::Packet packet;
  ASSERT_EQ(wire::Codec("default").DecodePacket(frames[0].body, &packet), wire::Reject::kNone);
  EXPECT_EQ(packet.type, PacketType::kVoteRequest);
  EXPECT_EQ(packet.target, IdOf(3));
}

TEST(DetoursTest, ASuccessorKeepsItsDetourWhenTheFormerHostGoes) {
  DetoursHarness h;
  h.SetNote(1, 1, true);
  wire::Update successor = Full(2, kFirst + 1, wire::State::kAlive);
  successor.attributes->address = PartHarness::AddressOf(1);
  successor.attributes->notes = wire::kNoUdp;
  successor.attributes_hash = wire::AttributesHash(*successor.attributes);
  h.Merge(successor);
  h.Merge(Full(1, kFirst + 2, wire::State::kLeft));
  EXPECT_NE(h.detours.To(PartHarness::AddressOf(1)), 0u);
}

TEST(DetoursTest, WithoutUdpHereAllDatagramsGoByStreamButProbes) {
  DetoursHarness h;
  h.turn.identity.attributes.notes = wire::kNoUdp;
  h.Send(1, PacketType::kPing);
  EXPECT_EQ(h.Packets().size(), 1u);
  h.Send(1, PacketType::kGossip);
  h.Send(2, PacketType::kGossip);
  EXPECT_EQ(h.Packets().size(), 1u);
  EXPECT_EQ(h.Streamed(Verb::kOpen).size(), 2u);
}

TEST(DetoursTest, AStreamThatEndedOrWillEndSoonIsReplaced) {
  DetoursHarness h;
  h.SetNote(1, 1, true);
  const StreamId first = h.detours.To(h.AddressOf(1));
  h.streams.Close(first);
  const StreamId second = h.detours.To(h.AddressOf(1));
  EXPECT_NE(second, first);
  h.Pass(h.turn.options.stream_budget / 2);
  EXPECT_NE(h.detours.To(h.AddressOf(1)), second);
  EXPECT_EQ(h.Streamed(Verb::kClose), std::vector<StreamId>{second});
}

TEST(DetoursTest, TheDetourEndsWithTheNote) {
  DetoursHarness h;
  h.SetNote(1, 1, true);
  EXPECT_NE(h.detours.To(h.AddressOf(1)), 0u);
  h.SetNote(1, 2, false);
  EXPECT_EQ(h.detours.To(h.AddressOf(1)), 0u);
}

}  // namespace
}  // namespace muster::core
