#include "src/core/network/hearing.h"

#include "gtest/gtest.h"
#include "tests/unit/core/claims.h"
#include "tests/unit/core/part_harness.h"

namespace muster::core {
namespace {

using wire::State;

class HearingHarness : public PartHarness {
 public:
  HearingHarness() : hearing(&turn, view) {}
  // Whether users were told of an isolation, or of its end, in this call.
  bool IsTold(bool is_isolated) const {
    const std::vector<Event> events = Events(EventType::kSelfIsolated);
    return events.size() == 1 && events[0].value == (is_isolated ? 1 : 0);
  }
  // Lets time pass without any input, until this member is isolated.
  void Isolate() {
    Pass(hearing.next() - turn.now);
    hearing.Run();
    ASSERT_TRUE(hearing.is_isolated());
    effects.Clear();
  }

  Hearing hearing;

 protected:
  void React(const Change&, const wire::Update&) override { hearing.OnChange(); }
};

TEST(HearingTest, AMemberIsLonelyWithOneOtherAtMostOrAfterAMinuteOfSilence) {
  HearingHarness h;
  EXPECT_TRUE(h.hearing.IsLonely());
  h.Meet(1);
  EXPECT_TRUE(h.hearing.IsLonely());
  h.Meet(2);
  EXPECT_FALSE(h.hearing.IsLonely());
  h.Pass(Duration::Seconds(60) - kMicro);
  EXPECT_FALSE(h.hearing.IsLonely());
  h.Pass(kMicro);
  EXPECT_TRUE(h.hearing.IsLonely());
  h.hearing.OnMessage(IdOf(1));
  EXPECT_FALSE(h.hearing.IsLonely());
}

TEST(HearingTest, UsersAreToldOnceWhenAProbeHasNoAnswerForATolerance) {
  HearingHarness h;
  h.Meet(3);
  h.hearing.NoteProbe();
  const Duration span = h.turn.options.tolerance;
  EXPECT_EQ(h.hearing.next(), h.turn.now + span);
  h.Pass(span - kMicro);
  h.hearing.Run();
  EXPECT_FALSE(h.hearing.is_isolated());
  h.Pass(kMicro);
  h.hearing.Run();
  EXPECT_TRUE(h.hearing.is_isolated());
  EXPECT_TRUE(h.IsTold(true));
  EXPECT_TRUE(h.hearing.next().is_never());
}

TEST(HearingTest, OnlyAMemberThatIsHeldUpEndsAnIsolation) {
  HearingHarness h;
  h.Meet(3);
  h.Merge(Short(3, kFirst, State::kFailed));
  h.Isolate();
  EXPECT_FALSE(h.hearing.OnMessage(IdOf(9))) << "not known";
  EXPECT_FALSE(h.hearing.OnMessage(IdOf(3))) << "held failed";
  EXPECT_FALSE(h.hearing.OnMessage(IdOf(0))) << "ourselves";
  EXPECT_TRUE(h.hearing.is_isolated());
  EXPECT_TRUE(h.hearing.OnMessage(IdOf(2)));
  EXPECT_FALSE(h.hearing.is_isolated());
  EXPECT_TRUE(h.IsTold(false));
}

TEST(HearingTest, AWelcomeEndsAnIsolationToo) {
  HearingHarness h;
  h.Meet(1);
  h.Isolate();
  h.hearing.OnWelcome();
  EXPECT_FALSE(h.hearing.is_isolated());
  EXPECT_TRUE(h.IsTold(false));
}

TEST(HearingTest, AMemberThatNeverHadCompanyIsNotIsolated) {
  HearingHarness h;
  EXPECT_TRUE(h.hearing.next().is_never());
  h.Pass(Duration::Seconds(3600));
  h.Meet(1);
  h.hearing.Run();
  EXPECT_FALSE(h.hearing.is_isolated()) << "its silence counts from the arrival of the other";
  EXPECT_GT(h.hearing.next(), h.turn.now);
}

TEST(HearingTest, FailedMembersAreMissedIfNobodyHasConfirmedIt) {
  HearingHarness h;
  h.Meet(1);
  wire::Update verdict = Short(1, kFirst, State::kFailed);
  h.Merge(verdict);
  EXPECT_TRUE(h.hearing.next().is_never());
  verdict.incarnation = verdict.incarnation.Refuted();
  verdict.reason = wire::Unconfirmed(wire::Reason::kHostUnreachable);
  h.Merge(verdict);
  h.Isolate();
}

TEST(HearingTest, ATimeInWhichOurHostStoodStillIsNoSilence) {
  HearingHarness h;
  h.Meet(2);
  h.Pass(Duration::Seconds(100));
  h.hearing.OnStall(Duration::Seconds(99));
  EXPECT_FALSE(h.hearing.HasBeenLonelyFor(Duration::Seconds(1) + kMicro));
  h.hearing.Run();
  EXPECT_FALSE(h.hearing.is_isolated());
}

}  // namespace
}  // namespace muster::core
