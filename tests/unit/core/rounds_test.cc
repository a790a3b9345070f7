#include "src/core/probing/rounds.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/check.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::State;

class RoundsHarness : public PartHarness {
 public:
  explicit RoundsHarness(uint64_t last) : rounds(&turn, view) { Meet(last); }
  // Waits for the first probe that is due, and takes it.
  HostId TakeNext() {
    HostId id;
    TimePoint due;
    Pass(std::max(Duration::Zero(), rounds.next() - turn.now));
    MUSTER_CHECK(rounds.PopDue(&id, &due));
    return id;
  }

  Rounds rounds;

 protected:
  void React(const Change& change, const wire::Update&) override {
    rounds.OnChange(change);
    rounds.Check();
  }
};

TEST(RoundsTest, ANewTargetIsProbedWithinTwoPeriods) {
  RoundsHarness h(1);
  EXPECT_LE(h.rounds.next(), h.turn.now + kPeriod * 2);
  EXPECT_EQ(h.TakeNext(), IdOf(1));
}

// Otherwise a target could make its observers send too many probes, or none.
TEST(RoundsTest, ThePaceThatATargetWishesHasBounds) {
  const struct {
    Duration wished;
    Duration granted;
  } cases[] = {
      {Duration::Millis(1), kPeriod / 2},
      {kPeriod / 2, kPeriod / 2},
      {Duration::Millis(1234), Duration::Millis(1234)},
      {kPeriod * 3 / 2, kPeriod * 3 / 2},
      {Duration::Seconds(65), kPeriod * 3 / 2},
  };
  for (const auto& each : cases) {
    RoundsHarness h(1);  // a single observer: its round is one period
    const HostId target = h.TakeNext();
    h.rounds.OnPace(target, each.wished);
    EXPECT_EQ(h.rounds.next() - h.turn.now, each.granted) << FormatDuration(each.wished);
  }
}

TEST(RoundsTest, OnlyMembersThatAreUpAreObserved) {
  RoundsHarness h(4);
  EXPECT_EQ(h.rounds.targets().size(), 4u);
  h.Merge(Short(2, kFirst, State::kSuspect));
  EXPECT_TRUE(h.rounds.Observes(IdOf(2)));
  h.Merge(Short(2, kFirst, State::kFailed));
  h.Merge(Short(3, kFirst, State::kLeaving));
  EXPECT_FALSE(h.rounds.Observes(IdOf(2)));
  EXPECT_FALSE(h.rounds.Observes(IdOf(3)));
  h.Merge(Short(2, kFirst + 1, State::kAlive));
  EXPECT_TRUE(h.rounds.Observes(IdOf(2)));
}

TEST(RoundsTest, OneMoreProbeAfterALossIsNeitherPutOffNorDoubled) {
  RoundsHarness h(3);
  HostId id;
  h.rounds.ReprobeAfter(IdOf(1), kPeriod);
  h.Pass(kPeriod / 2);
  h.rounds.ReprobeAfter(IdOf(1), kPeriod);
  EXPECT_FALSE(h.rounds.PopDoubtfulDue(&id));
  h.Pass(kPeriod / 2);
  ASSERT_TRUE(h.rounds.PopDoubtfulDue(&id));
  EXPECT_EQ(id, IdOf(1));
  h.Pass(kPeriod);
  EXPECT_FALSE(h.rounds.PopDoubtfulDue(&id));

  h.rounds.ReprobeAfter(IdOf(1), kPeriod);
  h.Merge(Short(1, kFirst, State::kFailed));
  h.Pass(kPeriod);
  EXPECT_FALSE(h.rounds.PopDoubtfulDue(&id)) << "it is gone";
}

TEST(RoundsTest, ARandomMemberIsProbedEveryTwelvePeriodsIfThereIsAChoice) {
  for (const uint64_t last : {1, 2}) {
    RoundsHarness h(last);
    const Duration every = kPeriod * h.turn.options.extra_probe_periods;
    TimePoint due;
    h.Pass(every * 2);  // each member begins at another moment
    EXPECT_EQ(h.rounds.PopRandomDue(&due), last == 2);
    EXPECT_LE(due, h.turn.now);
    h.Pass(every - Duration::Micros(1));
    EXPECT_FALSE(h.rounds.PopRandomDue(&due));
    h.Pass(Duration::Micros(1));
    EXPECT_EQ(h.rounds.PopRandomDue(&due), last == 2);
  }
}

}  // namespace
}  // namespace muster::core
