#include "src/core/events/congestion_window.h"

#include <cstddef>
#include <cstdint>

#include "gtest/gtest.h"

namespace muster::core::events {
namespace {

class CongestionWindowTest : public ::testing::Test {
 protected:
  CongestionWindowTest() { window_.AddEvent(); }

  size_t size() const { return window_.RoomFor(reservation_); }
  // Fills the window. The response arrives after `millis`.
  void RoundTrip(int64_t millis) {
    window_.Reserve(size(), /*is_last=*/false, &reservation_);
    now_ = now_ + Duration::Millis(millis);
    window_.OnFragmentsAnswered(reservation_, Duration::Millis(millis), now_);
  }
  // The same on a link with a round trip of 40 ms, where a fragment takes `fragment_micros`.
  void RoundTripAtRate(int64_t fragment_micros) {
    RoundTrip(40 + static_cast<int64_t>(size()) * fragment_micros / 1'000);
  }
  // The window grows to 64 fragments, and their response does not arrive.
  void Overflow(size_t received) {
    window_.SetProbedRoundTrip(Duration::Millis(40));
    RoundTrip(40);
    window_.Reserve(64, /*is_last=*/false, &reservation_);
    window_.OnResponseMissed(reservation_, received);
  }
  // Two events are sent 40 ms apart. The second response takes 240 ms instead of 40.
  void TwoResponses(size_t second_fragments, Duration gap) {
    window_.SetProbedRoundTrip(Duration::Millis(40));
    CongestionWindow::Reservation first, second;
    window_.AddEvent();
    window_.AddEvent();
    window_.Reserve(4, /*is_last=*/false, &first);
    window_.Reserve(second_fragments, /*is_last=*/false, &second);
    window_.OnFragmentsAnswered(first, Duration::Millis(280), now_);
    now_ = now_ + gap;
    window_.OnFragmentsAnswered(second, Duration::Millis(240) + gap, now_);
    window_.RemoveEvent(&first);
    window_.RemoveEvent(&second);
  }
  // Two events are sent, and only the second has its response, after this round trip. Returns the
  // reservation of the first.
  CongestionWindow::Reservation Overtake(int64_t millis) {
    CongestionWindow::Reservation first;
    window_.AddEvent();
    window_.Reserve(4, /*is_last=*/false, &first);
    RoundTrip(millis);
    return first;
  }
  // The round trip rises from 40 to 200 ms, and every fourth response is missed.
  Duration QuickestAfterSteadyDelay(size_t lost) {
    window_.SetProbedRoundTrip(Duration::Millis(40));
    RoundTrip(40);
    for (int i = 0; i < 20; ++i) {
      RoundTrip(200);
      if (i % 4 == 3) window_.OnResponseMissed(reservation_, reservation_.fragments - lost);
    }
    return window_.quickest();
  }

  CongestionWindow window_;
  CongestionWindow::Reservation reservation_;
  TimePoint now_;
};

TEST_F(CongestionWindowTest, GrowsEightfoldInEachRoundTripWithoutAQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  EXPECT_EQ(size(), 8u);
  RoundTrip(40);
  EXPECT_EQ(size(), 64u);
  RoundTrip(40);
  EXPECT_EQ(size(), 512u);
}

TEST_F(CongestionWindowTest, KeepsTheQueueOfASlowLinkBelow300Milliseconds) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  for (int i = 0; i < 10; ++i) {
    RoundTripAtRate(30'000);
    EXPECT_LE(size(), 10u);
  }
  EXPECT_GE(size(), 8u);
  EXPECT_FALSE(window_.is_fast());
}

TEST_F(CongestionWindowTest, TheDelayOfAnOvertakenResponseIsNoQueue) {
  for (const bool is_overtaken : {false, true}) {
    CongestionWindow window;
    window.SetProbedRoundTrip(Duration::Millis(20));
    CongestionWindow::Reservation first, second;
    window.Reserve(4, /*is_last=*/false, &first);
    window.Reserve(4, /*is_last=*/false, &second);
    window.OnFragmentsAnswered(is_overtaken ? second : first, Duration::Millis(20), now_);
    window.OnFragmentsAnswered(is_overtaken ? first : second, Duration::Millis(220),
                               now_ + Duration::Millis(200));
    EXPECT_EQ(window.is_fast(), is_overtaken);
  }
}

TEST_F(CongestionWindowTest, GrowsDespiteADelayIfResponsesArriveTogether) {
  TwoResponses(/*second_fragments=*/4, /*gap=*/Duration::Micros(100));
  EXPECT_EQ(size(), 17u) << "for a delay of 500 ms";
}

TEST_F(CongestionWindowTest, DoesNotGrowIfTheLinkSpacesTheResponses) {
  TwoResponses(/*second_fragments=*/4, /*gap=*/Duration::Millis(4));
  EXPECT_LE(size(), 8u);
}

TEST_F(CongestionWindowTest, FragmentsCountAsOvertakenOnlyIfTheLinkKeepsTheOrder) {
  const CongestionWindow::Reservation late = Overtake(40);
  EXPECT_TRUE(window_.IsOvertaken(late));
  EXPECT_FALSE(window_.IsOvertaken(reservation_));
  window_.OnFragmentsAnswered(late, Duration::Millis(60), now_);
  EXPECT_FALSE(window_.IsOvertaken(Overtake(40)));
}

TEST_F(CongestionWindowTest, OvertakenFragmentsTimeOutEarlyBehindAQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  RoundTrip(40);
  EXPECT_EQ(window_.EarlyTimeout(Overtake(40), Duration()), Duration::Max());
  EXPECT_EQ(window_.EarlyTimeout(Overtake(120), Duration()), Duration::Millis(130));
  EXPECT_EQ(window_.timeout(), Duration::Millis(180));
  EXPECT_EQ(window_.EarlyTimeout(reservation_, Duration::Millis(140)), Duration::Millis(170));
}

// Three fragments take 1.2 ms at 20 Mbit/s, and the spacing varies a little.
TEST_F(CongestionWindowTest, ALinkOf20MbitDoesNotCountAsJitter) {
  TwoResponses(/*second_fragments=*/4, /*gap=*/Duration::Micros(1'000));
  EXPECT_LE(size(), 8u);
}

TEST_F(CongestionWindowTest, ASmallWindowHasNoEarlyTimeout) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  for (int i = 0; i < 5; ++i) RoundTripAtRate(30'000);
  const CongestionWindow::Reservation late = Overtake(300);
  ASSERT_TRUE(window_.IsOvertaken(late));
  EXPECT_EQ(window_.EarlyTimeout(late, Duration()), Duration::Max());
}

TEST_F(CongestionWindowTest, ASingleFragmentNeedsNoTime) {
  TwoResponses(/*second_fragments=*/1, /*gap=*/Duration::Micros(100));
  EXPECT_LE(size(), 8u);
}

TEST_F(CongestionWindowTest, ForgetsResponsesThatArrivedTogetherOnlyOnce) {
  TwoResponses(/*second_fragments=*/4, /*gap=*/Duration());
  window_.OnHaveAnswered(Duration::Millis(40));
  window_.AddEvent();
  RoundTripAtRate(15'000);
  EXPECT_GE(size(), 20u);
  for (int i = 0; i < 20; ++i) RoundTripAtRate(15'000);
  EXPECT_LE(size(), 14u);
}

// At 100 Mbit/s, responses are only 280 us apart.
TEST_F(CongestionWindowTest, AFullFastLinkDoesNotCountAsJitter) {
  window_.SetProbedRoundTrip(Duration::Millis(1));
  RoundTrip(1);
  for (uint64_t order = 10; order < 1'000; ++order) {
    now_ = now_ + Duration::Micros(280);
    window_.OnFragmentsAnswered({.fragments = 4, .in_transit = 1'000, .order = order},
                                Duration::Millis(70), now_);
  }
  EXPECT_LT(size(), 400u);
}

TEST_F(CongestionWindowTest, ConcurrentEventsGetAShorterQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  window_.AddEvent();
  RoundTripAtRate(30'000);
  EXPECT_EQ(size(), 6u);
}

// An unchanged window has a steady round trip too, so only a larger one shows the cause of a delay.
TEST_F(CongestionWindowTest, ShrinksAgainIfASteadyDelayWasItsOwnQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  window_.AddEvent();
  for (int i = 0; i < 3; ++i) RoundTripAtRate(30'000);
  EXPECT_EQ(size(), 11u);
  RoundTripAtRate(30'000);
  EXPECT_EQ(size(), 7u);
}

TEST_F(CongestionWindowTest, ShrinksToTwoFragmentsBehindTheQueueOfOtherSenders) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  for (const int64_t millis : {600, 700, 650, 750}) RoundTrip(millis);
  EXPECT_EQ(size(), 2u);
}

TEST_F(CongestionWindowTest, ShrinksToWhatAShortQueueHasDeliveredAndRecoversSlowly) {
  Overflow(/*received=*/28);  // with the first 8, half of all
  EXPECT_EQ(size(), 32u);
  RoundTrip(40);
  EXPECT_EQ(size(), 40u);
  RoundTrip(40);
  EXPECT_EQ(size(), 50u);
}

TEST_F(CongestionWindowTest, SendsShortBurstsAfterAQueueHasOverflowed) {
  Overflow(/*received=*/28);
  EXPECT_EQ(size(), 32u);
  EXPECT_EQ(window_.share(), 8u) << "the longest burst that has arrived";
}

TEST_F(CongestionWindowTest, IgnoresRandomLoss) {
  Overflow(/*received=*/48);
  EXPECT_EQ(size(), 64u);
}

TEST_F(CongestionWindowTest, AnOutageLeavesAModestWindowAndThenAQuarter) {
  Overflow(/*received=*/0);
  EXPECT_EQ(size(), 32u);
  window_.OnResponseMissed(reservation_, 0);
  EXPECT_EQ(size(), 32u) << "sent before the window shrank";
  window_.Reserve(32, /*is_last=*/false, &reservation_);
  window_.OnResponseMissed(reservation_, 0);
  EXPECT_EQ(size(), 8u);
}

TEST_F(CongestionWindowTest, JitterLeavesAModestWindow) {
  window_.SetProbedRoundTrip(Duration::Millis(1));
  RoundTrip(1);
  RoundTrip(50);
  EXPECT_EQ(size(), 64u);
  for (int i = 0; i < 10; ++i) RoundTrip(i % 2 == 0 ? 110 : 150);
  EXPECT_EQ(size(), CongestionWindow::kModestSize);
}

TEST_F(CongestionWindowTest, TheUsualJitterOfProbesIsNoQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(130));
  window_.OnHaveAnswered(Duration::Millis(40));
  RoundTrip(130);
  EXPECT_EQ(size(), 64u);
}

TEST_F(CongestionWindowTest, ASteadyDelayIsALongerRouteAndNotAQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  RoundTrip(400);
  EXPECT_LT(size(), 8u);
  for (const int64_t millis : {402, 399, 401, 403}) RoundTrip(millis);
  EXPECT_GT(size(), 32u);
}

TEST_F(CongestionWindowTest, GrowsFourfoldOnARouteThatTheProbesHaveNotSeen) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  RoundTrip(400);
  const size_t first = size();
  RoundTrip(415);
  EXPECT_EQ(size(), first * 4);
}

TEST_F(CongestionWindowTest, TheDeviationOfProbesDoesNotHideASlowLink) {
  window_.SetProbedRoundTrip(Duration::Millis(60), /*deviation=*/Duration::Millis(50));
  window_.AddEvent();
  for (int i = 0; i < 10; ++i) {
    RoundTripAtRate(15'000);
    EXPECT_LE(size(), 32u);
  }
}

TEST_F(CongestionWindowTest, LearnsALongerRouteWhileItIsInUse) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  RoundTrip(40);
  for (int i = 0; i < 10; ++i) RoundTrip(400);
  window_.SetProbedRoundTrip(Duration::Millis(40));
  RoundTrip(440);
  EXPECT_EQ(window_.quickest(), Duration::Millis(400));
  EXPECT_GT(size(), 128u);
}

TEST_F(CongestionWindowTest, TheSteadyDelayOfAnOverflowingQueueIsNoRoute) {
  EXPECT_EQ(QuickestAfterSteadyDelay(/*lost=*/2), Duration::Millis(40));
}

TEST_F(CongestionWindowTest, LearnsALongerRouteDespiteRandomLoss) {
  EXPECT_EQ(QuickestAfterSteadyDelay(/*lost=*/1), Duration::Millis(200));
}

TEST_F(CongestionWindowTest, AFullWindowStopsNewEventsButNotThoseInTransit) {
  window_.Reserve(4, /*is_last=*/false, &reservation_);
  EXPECT_FALSE(window_.is_full());
  CongestionWindow::Reservation second;
  window_.AddEvent();
  window_.Reserve(4, /*is_last=*/false, &second);
  EXPECT_TRUE(window_.is_full());
  EXPECT_EQ(window_.RoomFor(second), 4u);
  EXPECT_EQ(window_.RoomFor({}), 1u);
  window_.RemoveEvent(&second);
  EXPECT_FALSE(window_.is_full());
}

TEST_F(CongestionWindowTest, HasNoMoreEventsThanOlderAgentsAssemble) {
  while (window_.events() < 31) window_.AddEvent();
  EXPECT_FALSE(window_.is_full());
  window_.AddEvent();
  EXPECT_TRUE(window_.is_full());
}

// The events that fit into a window after these responses and losses.
size_t EventsMax(int64_t millis, bool is_last, int responses, int losses = 0) {
  CongestionWindow window;
  window.SetProbedRoundTrip(Duration::Millis(millis));
  for (int i = 0; i < responses + losses; ++i) {
    CongestionWindow::Reservation answered;
    window.AddEvent();
    window.Reserve(64, is_last, &answered);
    if (i >= responses) window.Reserve(64, is_last, &answered);
    window.OnFragmentsAnswered(answered, Duration::Millis(millis), TimePoint());
    window.RemoveEvent(&answered);
  }
  while (!window.is_full()) {
    CongestionWindow::Reservation next;
    window.AddEvent();
    window.Reserve(2, is_last, &next);
  }
  return window.events();
}

TEST_F(CongestionWindowTest, HasMoreEventsOnALongRouteIfTheyAreEnding) {
  EXPECT_EQ(EventsMax(40, /*is_last=*/true, /*responses=*/200), 125u);
  EXPECT_EQ(EventsMax(40, /*is_last=*/false, /*responses=*/200), 32u);
  EXPECT_EQ(EventsMax(1, /*is_last=*/true, /*responses=*/200), 32u);
}

TEST_F(CongestionWindowTest, ResponsesAllowMoreEventsAndLossesFewer) {
  EXPECT_EQ(EventsMax(40, /*is_last=*/true, /*responses=*/20), 52u);
  EXPECT_EQ(EventsMax(40, /*is_last=*/true, /*responses=*/20, /*losses=*/1), 36u);
  EXPECT_EQ(EventsMax(40, /*is_last=*/true, /*responses=*/200, /*losses=*/6), 32u);
}

TEST_F(CongestionWindowTest, AnEventWithALossCountsFully) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  CongestionWindow::Reservation reservations[31];
  for (auto& each : reservations) {
    window_.AddEvent();
    window_.Reserve(2, /*is_last=*/true, &each);
    window_.OnFragmentsAnswered(each, Duration::Millis(40), now_);
  }
  EXPECT_FALSE(window_.is_full());
  for (auto& each : reservations) window_.Reserve(1, /*is_last=*/true, &each);
  EXPECT_TRUE(window_.is_full());
}

TEST_F(CongestionWindowTest, AQueuedHaveIsFollowedByOneFragmentUnlessTheLinkIsFast) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  EXPECT_EQ(window_.BurstAfterHave(Duration::Millis(90), false), 4u);
  EXPECT_EQ(window_.BurstAfterHave(Duration::Millis(90), true), 8u);
  EXPECT_EQ(window_.BurstAfterHave(Duration::Millis(110), true), 1u);
  EXPECT_FALSE(window_.IsCongested(Duration::Millis(390)));
  EXPECT_TRUE(window_.IsCongested(Duration::Millis(410)));
  RoundTrip(40);
  EXPECT_EQ(window_.BurstAfterHave(Duration::Millis(110), true), 32u);
  EXPECT_FALSE(window_.IsCongested(Duration::Millis(410)));
}

TEST_F(CongestionWindowTest, ALongRouteIsCongestedOnlyWithALongQueue) {
  window_.SetProbedRoundTrip(Duration::Millis(300));
  EXPECT_FALSE(window_.IsCongested(Duration::Millis(490)));
  EXPECT_TRUE(window_.IsCongested(Duration::Millis(510)));
}

TEST_F(CongestionWindowTest, TheTimeoutFollowsTheLatestRoundTripUpToOneSecond) {
  window_.SetProbedRoundTrip(Duration::Millis(40));
  EXPECT_EQ(window_.timeout(), Duration::Millis(60));
  RoundTrip(40);
  EXPECT_EQ(window_.timeout(), Duration::Millis(45)) << "on a fast link without a queue";
  RoundTrip(200);
  EXPECT_EQ(window_.timeout(), Duration::Millis(300));
  window_.OnHaveAnswered(Duration::Seconds(2));
  EXPECT_EQ(window_.timeout(), Duration::Seconds(1));
  RoundTrip(40);
  EXPECT_EQ(window_.timeout(), Duration::Millis(60));
}

TEST(CongestionWindowsTest, DiscardsOnlyIdleWindows) {
  const HostId idle = {1, 0};
  const HostId busy = {2, 0};
  const TimePoint start = TimePoint() + Duration::Seconds(10);
  CongestionWindows windows;
  windows.Use(idle, start);
  windows.Use(busy, start).AddEvent();
  windows.Use({3, 0}, start + Duration::Millis(900));
  EXPECT_NE(windows.Find(idle), nullptr);
  windows.Use({3, 0}, start + Duration::Seconds(2));
  EXPECT_EQ(windows.Find(idle), nullptr);
  EXPECT_NE(windows.Find(busy), nullptr);
}

TEST(CongestionWindowsTest, DiscardsOnlyUnusedRates) {
  const TimePoint start = TimePoint() + Duration::Seconds(10);
  CongestionWindows windows;
  windows.UseRate(1, start);
  windows.UseRate(2, start + Duration::Millis(1'500));
  windows.Use({3, 0}, start + Duration::Seconds(2));
  EXPECT_EQ(windows.FindRate(1), nullptr);
  EXPECT_NE(windows.FindRate(2), nullptr);
}

}  // namespace
}  // namespace muster::core::events
