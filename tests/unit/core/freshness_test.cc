#include "src/core/freshness/freshness.h"

#include "gtest/gtest.h"
#include "src/wire/attributes.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

TEST(FreshnessTest, OnlyAnOlderMemberThatHasNotLeftMayOmitTheReplayLabel) {
  Options options;
  options.replays = Replays::kRefuse;
  PartHarness h(options);
  Freshness freshness(&h.turn, h.view);
  h.Meet(1);
  wire::Packet packet;
  packet.sender = IdOf(1);
  packet.epoch = 1;
  const auto counts = [&](uint32_t for_run) {
    packet.for_run = for_run;
    return freshness.OnDatagram(PartHarness::AddressOf(1), packet);
  };
  EXPECT_TRUE(counts(RunOf(IdOf(0), 1)));
  EXPECT_FALSE(counts(RunOf(IdOf(0), 2)));
  EXPECT_FALSE(counts(0));
  wire::Update older = Full(1, kFirst + 1, wire::State::kAlive);
  older.attributes->agent = "0.1.0";
  h.Merge(older);
  EXPECT_TRUE(counts(0));
  older.state = wire::State::kLeft;
  h.Merge(older);
  EXPECT_FALSE(counts(0));
}

TEST(FreshnessTest, InALargeTableTheReplayLabelTargetsTheLatestMemberAtAnAddress) {
  Options options;
  options.replays = Replays::kRefuse;
  PartHarness h(options);
  Freshness freshness(&h.turn, h.view);
  const auto hear = [&](const wire::Update& claim) { freshness.OnChange(h.Merge(claim)); };
  const auto receiver = [&, address = PartHarness::AddressOf(1)] {
    wire::Packet packet;
    freshness.Label(&address, &packet);
    return packet.target_prefix;
  };
  constexpr uint64_t kMany = MemberOrder<Address>::kUnsortedMax + 2;
  for (uint64_t n = kMany; n >= 1; --n) hear(Full(n, kFirst, wire::State::kAlive));
  EXPECT_EQ(receiver(), IdOf(1).hi);
  wire::Update successor = Full(kMany + 1, kFirst, wire::State::kAlive);
  successor.attributes->address = PartHarness::AddressOf(1);
  successor.attributes_hash = wire::AttributesHash(*successor.attributes);
  hear(successor);
  EXPECT_EQ(receiver(), successor.id.hi);
  hear(Full(1, kFirst + 1, wire::State::kAlive));
  EXPECT_EQ(receiver(), IdOf(1).hi);
}

}  // namespace
}  // namespace muster::core
