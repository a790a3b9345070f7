#include "src/core/probing/best_link.h"

#include <cstddef>
#include <cstdint>

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

class BestLinkHarness : public ProbingHarness {
 public:
  BestLinkHarness() { Meet(8); }

  // For `span`, all probes of the members 2 to 8 are lost. Member 1 is heard, and answers every
  // `nth` ping; 0: none. Returns how many pings it got.
  size_t LoseProbes(Duration span, size_t nth) {
    const TimePoint end = turn.now + span;
    size_t pings = 0;
    for (uint64_t step = 0; turn.now < end; ++step) {
      Pass(Duration::Millis(50));
      best.OnDatagram(IdOf(1));
      if (step % 4 == 0) prober.Probe(*view.Find(IdOf(2 + step % 7)), {.kind = ProbeKind::kExtra});
      prober.Run();
      best.NoteLosses();
      best.Run();
      for (const Sent& ping : Packets(wire::PacketType::kPing)) {
        if (ping.to == 1 && nth != 0 && ++pings % nth == 0) Ack(1, ping.packet.sequence);
      }
    }
    return pings;
  }
  void Answered(const Flight& flight, AnswerPath path) override { best.OnAnswer(flight, path); }
  bool WasSickSince(TimePoint time) const { return best.well_since() >= time; }

  const TimePoint start = turn.now;
  BestLink best{&turn, view, &prober};
};

TEST(BestLinkTest, ItSendsNothingWhileNoProbeIsLost) {
  BestLinkHarness h;
  h.Pass(Duration::Seconds(60));
  h.best.NoteLosses();
  EXPECT_TRUE(h.best.next().is_never());
  EXPECT_FALSE(h.WasSickSince(h.start));
}

TEST(BestLinkTest, OneGoodLinkIsEnoughHoweverManyAreSilent) {
  BestLinkHarness h;
  const size_t pings = h.LoseProbes(Duration::Seconds(20), 1);
  EXPECT_GT(pings, 15u);
  EXPECT_LT(pings, 30u) << "a good link gets one ping a period";
  EXPECT_FALSE(h.WasSickSince(h.start));
}

TEST(BestLinkTest, ALinkThatLosesHalfOfThePingsIsNotGood) {
  BestLinkHarness h;
  h.LoseProbes(Duration::Seconds(20), 2);
  EXPECT_TRUE(h.WasSickSince(h.turn.now - Duration::Seconds(2)));
}

TEST(BestLinkTest, AHostWithoutAnyAnswerIsSick) {
  BestLinkHarness h;
  h.LoseProbes(Duration::Seconds(20), 0);
  EXPECT_TRUE(h.WasSickSince(h.turn.now - Duration::Seconds(2)));
}

TEST(BestLinkTest, AHostThatStoodStillForHalfAToleranceWasSick) {
  BestLinkHarness h;
  h.best.OnStall(h.turn.options.tolerance / 2 - Duration::Millis(1));
  EXPECT_FALSE(h.WasSickSince(h.start));
  h.best.OnStall(h.turn.options.tolerance / 2);
  EXPECT_EQ(h.best.well_since(), h.turn.now);
}

}  // namespace
}  // namespace muster::core
