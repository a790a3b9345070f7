#include "src/sim/run/good_links.h"

#include "gtest/gtest.h"

namespace muster::sim {
namespace {

class GoodLinksTest : public testing::Test {
 protected:
  static TimePoint Second(int64_t second) { return TimePoint() + Duration::Seconds(1000 + second); }
  void Split(int64_t from, int64_t to) {
    Action split;
    split.deed = Deed::kPartition;
    split.groups = {{0, 1}, {2, 3}};
    links_.NoteNetwork(Second(from), split);
    EXPECT_FALSE(links_.IsFalseFailure(Second(to), 0, 2));
    links_.NoteNetwork(Second(to), Doing(Deed::kHeal));
  }
  static Action Doing(Deed deed) {
    Action action;
    action.deed = deed;
    return action;
  }

  GoodLinks links_{4, core::Options::For(core::Profile::kLan)};
};

TEST_F(GoodLinksTest, AFailureWithinOneSideOfAPartitionIsAFalsePositive) {
  Split(10, 30);
  Split(40, 60);
  EXPECT_TRUE(links_.IsFalseFailure(Second(61), 0, 1));
}

TEST_F(GoodLinksTest, AFailureUpToTenSecondsAfterAPartitionIsNotAFalsePositive) {
  Split(10, 30);
  EXPECT_FALSE(links_.IsFalseFailure(Second(40), 0, 2));
  EXPECT_TRUE(links_.IsFalseFailure(Second(41), 0, 2));
}

TEST_F(GoodLinksTest, AFaultCountsOnlyWhileItLasts) {
  EXPECT_TRUE(links_.IsFalseFailure(Second(5), 0, 1));
  links_.Note(Second(10), Doing(Deed::kPause), 1);
  EXPECT_FALSE(links_.IsFalseFailure(Second(100), 0, 1));
  EXPECT_FALSE(links_.IsFalseFailure(Second(100), 1, 0));
  links_.Note(Second(100), Doing(Deed::kResume), 1);
  EXPECT_TRUE(links_.IsFalseFailure(Second(111), 0, 1));
}

TEST_F(GoodLinksTest, AFlappingMemberMayBeFailedOnlyDuringItsProbation) {
  for (const int64_t at : {10, 30}) {
    links_.Note(Second(at), Doing(Deed::kBlock), 1);
    links_.Note(Second(at + 10), Doing(Deed::kUnblock), 1);
  }
  EXPECT_FALSE(links_.IsFalseFailure(Second(80), 0, 1));
  EXPECT_TRUE(links_.IsFalseFailure(Second(81), 0, 1));
}

}  // namespace
}  // namespace muster::sim
