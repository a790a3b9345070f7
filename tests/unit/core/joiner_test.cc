#include "src/core/joining/joiner.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "src/base/error_codes.h"
#include "tests/unit/core/claims.h"

namespace muster::core {
namespace {

Address Ip(uint32_t last) { return Address::V4(0x0a000000 + last, 7946); }

class JoinerTest : public testing::Test {
 protected:
  // Lets all attempts of the next round fail. Returns the addresses that it tried.
  std::vector<Address> FailRound(TimePoint now) {
    const std::vector<Address> round = joiner_.TakeWave(now, rng_);
    for (const Address& address : round) joiner_.Started({next_, address, 0, false}), next_ += 2;
    for (size_t i = 0; i < round.size(); ++i) {
      joiner_.Finish(next_ - 2 * (i + 1), {errors::kFailed, "connection refused"});
    }
    return round;
  }
  Rng rng_{1};
  StreamId next_ = 1;
  Joiner joiner_{Ip(1), Duration::Seconds(10)};
};

TEST_F(JoinerTest, NewSeedsAreDueAtOnceAndOneselfIsNoSeed) {
  EXPECT_TRUE(joiner_.next_round().is_never());
  joiner_.SetSeeds(At(0), {Ip(1)}, {});
  EXPECT_FALSE(joiner_.has_seeds());
  EXPECT_TRUE(joiner_.next_round().is_never());
  joiner_.SetSeeds(At(0), {Ip(1), Ip(2)}, {Ip(2), Ip(3)});
  EXPECT_EQ(joiner_.next_round(), At(0));
  const std::vector<Address> round = joiner_.TakeWave(At(0), rng_);
  EXPECT_EQ(round, (std::vector<Address>{Ip(2), Ip(3)})) << "configured first, each once";
  joiner_.SetSeeds(At(1), {Ip(2)}, {Ip(3)});
  EXPECT_GT(joiner_.next_round(), At(1)) << "nothing new in these";
}

TEST_F(JoinerTest, RoundsBackOffFromFiftyMillisecondsToTheLimit) {
  joiner_.SetSeeds(At(0), {Ip(2)}, {});
  const int64_t waits_ms[] = {50, 100, 200, 400, 800, 1600, 3200, 6400, 10'000, 10'000};
  TimePoint now = At(0);
  for (const int64_t wait : waits_ms) {
    EXPECT_EQ(FailRound(now).size(), 1u);
    const Duration pause = joiner_.next_round() - now;
    EXPECT_GE(pause, Duration::Millis(wait));
    EXPECT_LE(pause, Duration::Millis(wait) * 5 / 4) << "jitter is a quarter at the most";
    now = joiner_.next_round();
  }
  EXPECT_TRUE(joiner_.HasFailedRound());
  EXPECT_EQ(joiner_.last_error().Line(), "connection refused");
}

TEST_F(JoinerTest, AnAddressBeingTriedIsNotTriedTwice) {
  joiner_.SetSeeds(At(0), {Ip(2), Ip(3)}, {});
  joiner_.Started({1, Ip(2), 0, false});
  EXPECT_EQ(joiner_.TakeWave(At(0), rng_), std::vector<Address>{Ip(3)});
  EXPECT_TRUE(joiner_.IsTrying(Ip(2)));
  joiner_.Started({3, Ip(3), 7, false});
  EXPECT_FALSE(joiner_.IsTrying(Ip(3))) << "a command's attempt is its own affair";
}

TEST_F(JoinerTest, ABusyAnswererIsAskedAgainSoon) {
  joiner_.SetSeeds(At(0), {Ip(2)}, {});
  for (int i = 0; i < 9; ++i) FailRound(At(i));
  joiner_.RetrySoon(At(10));
  EXPECT_EQ(joiner_.next_round(), At(210));
}

TEST_F(JoinerTest, JoinedEndsRoundsAndErrors) {
  joiner_.SetSeeds(At(0), {Ip(2)}, {});
  FailRound(At(0));
  joiner_.Joined();
  EXPECT_TRUE(joiner_.joined());
  EXPECT_TRUE(joiner_.next_round().is_never());
  EXPECT_EQ(joiner_.last_error().Line(), "");
  joiner_.RetrySoon(At(10));
  EXPECT_TRUE(joiner_.next_round().is_never());
  joiner_.Started({99, Ip(2), 0, false});
  joiner_.Finish(99, {errors::kFailed, "late failure"});
  EXPECT_EQ(joiner_.last_error().Line(), "");
}

TEST_F(JoinerTest, ARoundIsBoundedAndKeepsTheConfiguredOnes) {
  std::vector<Address> remembered;
  for (uint32_t i = 10; i < 74; ++i) remembered.push_back(Ip(i));
  joiner_.SetSeeds(At(0), {Ip(2)}, remembered);
  const std::vector<Address> round = joiner_.TakeWave(At(0), rng_);
  EXPECT_EQ(round.size(), Joiner::kParallelMax);
  EXPECT_EQ(round.front(), Ip(2));
}

TEST_F(JoinerTest, SilentAddressesDoNotHoldBackTheRestOfTheList) {
  std::vector<Address> seeds, remembered;
  for (uint32_t i = 10; i < 110; ++i) (i < 70 ? seeds : remembered).push_back(Ip(i));
  joiner_.SetSeeds(At(0), seeds, remembered);
  std::vector<Address> tried;
  while (joiner_.next_round() <= At(300)) {
    for (const Address& address : joiner_.TakeWave(joiner_.next_round(), rng_)) {
      joiner_.Started({next_ += 2, address, 0, false});
      tried.push_back(address);
    }
  }
  ASSERT_EQ(tried.size(), 100u);
  EXPECT_TRUE(std::equal(seeds.begin(), seeds.end(), tried.begin()));
  EXPECT_FALSE(joiner_.is_hurried());
}

TEST_F(JoinerTest, AVeryLongListWaitsForRoomAndIsHurriedEverySecondTime) {
  std::vector<Address> seeds;
  for (uint32_t i = 10; i < 210; ++i) seeds.push_back(Ip(i));
  joiner_.SetSeeds(At(0), seeds, {});
  for (int wave = 0; wave < 20; ++wave) {
    for (const Address& address : joiner_.TakeWave(At(wave), rng_)) {
      joiner_.Started({next_ += 2, address, 0, false});
    }
  }
  EXPECT_EQ(joiner_.attempts().size(), Hints::kInFlightMax);
  EXPECT_TRUE(joiner_.is_hurried());
  while (!joiner_.attempts().empty())
    joiner_.Finish(joiner_.attempts()[0].stream, {errors::kFailed, "silent"});
  EXPECT_FALSE(joiner_.HasFailedRound());
  EXPECT_EQ(FailRound(At(20)).back(), Ip(209));
  EXPECT_TRUE(joiner_.HasFailedRound());
  EXPECT_EQ(FailRound(At(21)).front(), Ip(10));
  EXPECT_FALSE(joiner_.is_hurried());
}

}  // namespace
}  // namespace muster::core
