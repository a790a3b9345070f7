#include "src/core/events/mark_table.h"

#include <vector>

#include "gtest/gtest.h"
#include "src/base/hash.h"
#include "tests/unit/core/claims.h"

namespace muster::core::events {
namespace {

// Ids that are spread over all sums.
HostId Spread(uint64_t n) { return {n * 0x9e3779b97f4a7c15ULL, n}; }

MarkTable TableOf(uint64_t first, uint64_t last) {
  MarkTable table;
  for (uint64_t n = first; n <= last; ++n) table.Set({Spread(n), false, {1, n}, At(0)});
  return table;
}

TEST(MarkTableTest, TheDigestDependsOnTheMarksAlone) {
  MarkTable table = TableOf(1, 9);
  const uint32_t digest = table.digest();
  table.Set({Spread(3), false, {2, 1}, At(0)});
  EXPECT_NE(table.digest(), digest);
  table.Set({Spread(3), false, {1, 3}, At(5)});
  EXPECT_EQ(table.digest(), digest);
  for (uint64_t n = 1; n <= 9; ++n) table.Erase(Spread(n));
  EXPECT_EQ(table.digest(), 0u);
  table.Check();
}

TEST(MarkTableTest, ListsLeadToAllMarksThatDiffer) {
  const MarkTable full = TableOf(1, 500);
  MarkTable other = TableOf(1, 300);
  size_t lists = 0;
  for (Ask ask = other.Sums(); other.digest() != full.digest(); ++lists) {
    const std::vector<Mark> marks = full.Differing(ask);
    ASSERT_FALSE(marks.empty());
    for (const Mark& mark : marks) other.Set(mark);
    ask = other.Sums();
    ask.after = marks.back().subject.hi;
  }
  EXPECT_LE(lists, 500 / kMarksMax + 1);
  EXPECT_TRUE(full.Differing(other.Sums()).empty());
}

TEST(MarkTreeTest, OneDifferenceAmongAHundredThousandTakesThreeQuestions) {
  MarkTable ours, theirs;
  for (uint64_t i = 0; i < 100'000; ++i) {
    ours.Set({{Mix64(i), 1}, true, {1, 1}, TimePoint()});
    theirs.Set({{Mix64(i), 1}, true, {i == 7 ? 2u : 1u, 1}, TimePoint()});
  }
  const HostId changed{Mix64(7), 1};
  Prefix prefix;
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(theirs.Compare(ours.SumsOf(prefix)).deeper, uint64_t{1} << prefix.ChildOf(changed));
    prefix = prefix.Child(prefix.ChildOf(changed));
  }
  const TreeAnswer last = theirs.Compare(ours.SumsOf(prefix));
  EXPECT_EQ(last.deeper, 0u);
  EXPECT_EQ(std::ranges::count(last.marks, changed, &Mark::subject), 1);

  ours.Erase(changed);
  theirs.SetDormant(changed, true);
  theirs.Check();
  EXPECT_EQ(ours.digest(), theirs.digest());
  EXPECT_EQ(theirs.LatestOf(changed), (Sequence{2, 1}));
}

}  // namespace
}  // namespace muster::core::events
