#include "src/core/network/own_network.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

// Eight members, which are probed in turn, five times a second.
class OwnNetworkTest : public testing::Test {
 protected:
  using Answers = std::function<bool(uint64_t member)>;

  OwnNetworkTest() { h_.Meet(8); }

  // Runs for `seconds`, and returns how many pings member 1 got. With `is_heard`, packets from
  // member 2 arrive throughout.
  size_t Live(int seconds, const Answers& answers, bool is_heard = false) {
    size_t pings = 0;
    for (int step = 0; step < seconds * 20; ++step) {
      h_.Pass(Duration::Millis(50));
      if (is_heard) h_.network.OnPacket(h_.From(2), false);
      if (step % 4 == 0) h_.prober.Probe(*h_.view.Find(IdOf(1 + ++probes_ % 8)), {});
      h_.prober.Run();
      h_.network.Run();
      for (const PartHarness::Sent& ping : h_.Packets(wire::PacketType::kPing)) {
        pings += ping.to == 1 ? 1 : 0;
        if (answers(ping.to)) h_.Ack(ping.to, ping.packet.sequence);
      }
    }
    return pings;
  }
  // Members 1 to `last` respond to every second ping.
  Answers Half(uint64_t last) {
    return [this, last](uint64_t member) { return member <= last && ++asked_[member] % 2 == 0; };
  }
  // Returns whether the host has a good link, and reports no connectivity problem.
  bool IsWell() const {
    return !h_.network.is_isolated() && !h_.network.is_deaf() &&
           !h_.network.good_since().is_never() && h_.network.notes() == 0;
  }
  static bool All(uint64_t) { return true; }
  static bool None(uint64_t) { return false; }
  static bool First(uint64_t member) { return member == 1; }

  QuietHarness h_;
  uint64_t probes_ = 0;
  int asked_[9] = {};
};

TEST_F(OwnNetworkTest, AHealthyHostSendsNoExtraProbes) {
  Live(20, All);
  EXPECT_EQ(h_.turn.stats.probes, 100u);
  EXPECT_TRUE(IsWell());
  EXPECT_EQ(h_.network.good_since(), At(0));
}

TEST_F(OwnNetworkTest, OneGoodLinkKeepsAHostHealthyIfAllOthersAreUnresponsive) {
  const size_t pings = Live(40, First);
  EXPECT_GT(pings, 50u);
  EXPECT_LT(pings, 90u) << "a good link gets one more ping a period";
  EXPECT_EQ(h_.network.good_since(), At(0));
  EXPECT_EQ(h_.network.good_peer(), h_.view.Find(IdOf(1)));
  EXPECT_TRUE(IsWell());
}

TEST_F(OwnNetworkTest, AHostThatLosesPacketsOnAllLinksIsUnstable) {
  Live(20, Half(8));
  EXPECT_TRUE(h_.network.IsLossy());
  EXPECT_TRUE(h_.network.IsSick());
  EXPECT_TRUE(h_.network.good_since().is_never());
}

TEST_F(OwnNetworkTest, PacketLossOnItsOnlyLinkDoesNotMakeAHostUnstable) {
  Live(20, Half(1));
  EXPECT_TRUE(h_.network.good_since().is_never());
  EXPECT_FALSE(h_.network.IsSick());
}

TEST_F(OwnNetworkTest, TwoOutagesMakeAHostUnstableButOneDoesNot) {
  Live(30, None);
  EXPECT_TRUE(h_.network.is_isolated());
  EXPECT_FALSE(h_.network.IsSick());
  Live(10, All);
  EXPECT_TRUE(IsWell());
  Live(5, None);
  EXPECT_TRUE(h_.network.IsSick());
  Live(3, All);
  EXPECT_TRUE(h_.network.IsSick()) << "a verdict may be on its way";
  Live(2, All);
  EXPECT_FALSE(h_.network.IsSick()) << "now a bar would be late";
}

TEST_F(OwnNetworkTest, TwoOutages95SecondsApartDoNotMakeAHostUnstable) {
  Live(5, None);
  Live(95, All);
  Live(5, None);
  EXPECT_FALSE(h_.network.IsSick());
}

TEST_F(OwnNetworkTest, AStallAndTheOutageThatFollowsItCountAsOneOutage) {
  h_.network.OnStall(Duration::Seconds(20));
  Live(20, None);
  EXPECT_FALSE(h_.network.IsSick());
}

TEST_F(OwnNetworkTest, AStallCountsAsAnOutageFromHalfTheTolerance) {
  h_.network.OnStall(h_.turn.options.tolerance / 2 - Duration::Millis(1));
  EXPECT_EQ(h_.network.good_since(), At(0));
  h_.network.OnStall(h_.turn.options.tolerance / 2);
  EXPECT_TRUE(h_.network.good_since().is_never());
}

TEST_F(OwnNetworkTest, AHostThatReceivesPacketsButNoAcksBecomesIsolated) {
  Live(5, None, true);
  EXPECT_FALSE(h_.network.is_deaf() || h_.network.is_isolated());
  EXPECT_FALSE(h_.network.OnPacket(h_.From(2), false)) << "a packet is no sign of life";
  Live(5, None, true);
  EXPECT_TRUE(h_.network.is_isolated());
}

TEST_F(OwnNetworkTest, AHostThatGetsOnlyRefusalsReceivesNothingButIsNotIsolated) {
  for (int second = 0; second < 6; ++second) {
    Live(1, None);
    h_.network.OnRefusal(IdOf(2), PartHarness::AddressOf(2));
  }
  EXPECT_TRUE(h_.network.is_deaf() && !h_.network.is_isolated());
}

TEST_F(OwnNetworkTest, AfterAnOutageEndingAProbationForFlappingNeedsAFreshAck) {
  h_.Pass(Duration::Seconds(1));
  EXPECT_TRUE(h_.network.ConfirmWell(wire::Reason::kFlapping, IdOf(1)));
  Live(5, None);
  Live(5, All);
  h_.Pass(Duration::Seconds(1));
  EXPECT_FALSE(h_.network.ConfirmWell(wire::Reason::kFlapping, IdOf(1)));
  ASSERT_EQ(h_.Packets().size(), 1u);
  h_.Ack(1, h_.Packets()[0].packet.sequence);
  EXPECT_TRUE(h_.network.ConfirmWell(wire::Reason::kFlapping, IdOf(1)));
}

TEST_F(OwnNetworkTest, EndingAProbationForPacketLossNeedsAGoodLink) {
  EXPECT_FALSE(h_.network.ConfirmWell(wire::Reason::kLossy, IdOf(1)));
  Live(2, All);
  EXPECT_TRUE(h_.network.ConfirmWell(wire::Reason::kLossy, IdOf(1)));
}

TEST_F(OwnNetworkTest, LocalHealthStaysWithinItsRange) {
  h_.network.AddDoubts(-1);
  EXPECT_EQ(h_.network.health(), 0);
  h_.network.AddDoubts(7);
  h_.network.AddDoubts(2);
  EXPECT_EQ(h_.network.health(), OwnNetwork::kHealthMax);
  Live(1, All);
  EXPECT_EQ(h_.network.health(), 3) << "each answered probe takes one back";
}

}  // namespace
}  // namespace muster::core
