#include "src/core/events/send_rate.h"

#include <cstddef>
#include <cstdint>

#include "gtest/gtest.h"

namespace muster::core::events {
namespace {

constexpr Duration kRoute = Duration::Millis(96);

class SendRateTest : public ::testing::Test {
 protected:
  SendRate::Burst Send(size_t fragments) { return rate_.OnSend(fragments, kRoute, now_); }
  void Wait(int64_t millis) { now_ = now_ + Duration::Millis(millis); }
  void RoundTrip(size_t fragments, int64_t millis) {
    const SendRate::Burst burst = Send(fragments);
    Wait(millis);
    rate_.OnResponse(burst, now_);
  }
  void ShowJitter() {
    RoundTrip(4, 80);
    RoundTrip(4, 120);
  }
  int64_t pace_micros() const { return rate_.Pace(kRoute).micros(); }

  SendRate rate_;
  TimePoint now_ = TimePoint() + Duration::Seconds(1);
};

TEST_F(SendRateTest, ASteadyLinkGetsNoDelay) {
  RoundTrip(4, 96);
  RoundTrip(4, 96);
  Send(1'000);
  EXPECT_LE(rate_.next(), now_);
}

TEST_F(SendRateTest, ThePaceFollowsTheJitterUpToTheRoundTrip) {
  RoundTrip(4, 96);
  RoundTrip(4, 102);
  EXPECT_EQ(pace_micros(), 50);
  RoundTrip(4, 400);
  EXPECT_EQ(pace_micros(), 200);
}

TEST_F(SendRateTest, ABurstDelaysTheNextOne) {
  ShowJitter();
  EXPECT_LE(rate_.next(), now_);
  Send(30);
  EXPECT_EQ(rate_.next() - now_, Duration::Millis(4));
  Send(30);
  EXPECT_EQ(rate_.next() - now_, Duration::Millis(10));
}

TEST_F(SendRateTest, TheRateGrowsWithTheDeliveredFragments) {
  ShowJitter();
  RoundTrip(400, 100);
  EXPECT_EQ(pace_micros(), 50);
  RoundTrip(4, 100);
  EXPECT_EQ(pace_micros(), 50);
}

TEST_F(SendRateTest, ReorderingLowersTheRate) {
  const SendRate::Burst overtaken = Send(4);
  Wait(1);
  RoundTrip(4, 80);
  EXPECT_FALSE(rate_.has_reordered());
  Wait(40);
  rate_.OnResponse(overtaken, now_);
  EXPECT_TRUE(rate_.has_reordered());
  EXPECT_EQ(pace_micros(), 500);
}

TEST_F(SendRateTest, AnOverflowLowersTheRateButRandomLossDoesNot) {
  ShowJitter();
  rate_.OnResponseMissed(Send(2), /*received=*/0);
  rate_.OnResponseMissed(Send(32), /*received=*/26);
  EXPECT_EQ(pace_micros(), 200);
  rate_.OnResponseMissed(Send(4), /*received=*/1);
  EXPECT_EQ(pace_micros(), 500);
}

TEST_F(SendRateTest, ABurstFromBeforeTheRateWasDiscardedDoesNotRaiseIt) {
  ShowJitter();
  const SendRate::Burst old = {.fragments = 4, .sent = now_, .delivered = 10'000};
  Wait(100);
  rate_.OnResponse(old, now_);
  EXPECT_EQ(pace_micros(), 200);
}

}  // namespace
}  // namespace muster::core::events
