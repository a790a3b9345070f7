#include "src/core/events/retained.h"

#include <algorithm>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/error_codes.h"
#include "tests/unit/core/events/sample_events.h"

namespace muster::core::events {
namespace {

UserEventRef Value(uint64_t writer, uint64_t version, std::string payload, std::string key = "k") {
  UserEvent event = MakeEvent(writer, version, 0, std::move(payload));
  event.version = version;
  event.key = std::move(key);
  return Shared(event);
}

constexpr Retained::Limits kLimits = {20, 1000, {"things", "remove a thing"}};

TEST(RetainedTest, AnyOrderOfWritesEndsWithTheSameValue) {
  std::vector<UserEventRef> writes = {Value(1, 1, "a"), Value(2, 2, "b"), Value(3, 2, "c"),
                                      Value(1, 2, "d")};
  const UserEventRef newest = *std::max_element(
      writes.begin(), writes.end(),
      [](const UserEventRef& a, const UserEventRef& b) { return a->rank() < b->rank(); });
  std::sort(writes.begin(), writes.end());
  do {
    Retained retained(kLimits);
    for (const UserEventRef& write : writes) (void)retained.Merge(write);
    EXPECT_EQ(retained.all(), std::vector<UserEventRef>{newest});
    retained.Check();
  } while (std::next_permutation(writes.begin(), writes.end()));
}

TEST(RetainedTest, ARemovalStaysKnownForAWhile) {
  Retained retained(kLimits);
  EXPECT_TRUE(retained.Merge(Value(1, 2, "")));
  EXPECT_FALSE(retained.Merge(Value(1, 1, "late")));
  EXPECT_EQ(retained.keys(), 0u);
  const HostId subject = Retained::SubjectOf("name", "k");
  EXPECT_EQ(retained.Find(subject)->version, 2u);
  retained.Age(At(0));
  EXPECT_EQ(retained.Evict(false).size(), 0u);
  retained.Age(At(1));
  EXPECT_EQ(retained.Evict(true).size(), 0u);
  EXPECT_EQ(retained.Evict(false), std::vector<HostId>{subject});
  EXPECT_EQ(retained.Find(subject), nullptr);
}

constexpr size_t kRemovals = Retained::kRemovedPerKey * kLimits.keys_max;

TEST(RetainedTest, AtTheLimitEveryOrderKeepsTheSameRemovals) {
  EXPECT_EQ(Retained::kRemovedPerKey * Start().keys_max, UserEvent::kRemovalsMax);
  constexpr size_t kCount = kRemovals + 11;  // a prime
  for (const size_t stride : {size_t{1}, size_t{7}, kCount - 1}) {
    Retained retained(kLimits);
    (void)retained.Merge(Value(1, 1, "", "recent"));
    for (size_t i = 0; i < kCount; ++i) {
      const size_t number = i * stride % kCount;
      (void)retained.Merge(Value(1, 2 + number, "", std::to_string(number)), true);
      (void)retained.Evict(true);
    }
    retained.Check();
    EXPECT_NE(retained.Find(Retained::SubjectOf("name", "recent")), nullptr);
    for (size_t i = 0; i < kCount; ++i) {
      EXPECT_EQ(retained.Find(Retained::SubjectOf("name", std::to_string(i))) != nullptr, i > 11);
    }
  }
}

TEST(RetainedTest, OnlyRecentRemovalsCountAgainstNewKeys) {
  Retained retained(kLimits);
  for (size_t i = 0; i < kRemovals; ++i) {
    EXPECT_EQ(retained.has_spare_removals(), i < kRemovals / 2);
    (void)retained.Merge(Value(1, 1, "", std::to_string(i)));
  }
  EXPECT_FALSE(retained.CheckRoom(At(0), "name", "new", 10).ok());
  retained.Age(At(1));
  EXPECT_TRUE(retained.CheckRoom(At(1), "name", "new", 10).ok());
  Stats stats;
  retained.AddTo(&stats);
  EXPECT_EQ(stats.removed_keys, 0u);
}

TEST(RetainedTest, AFullSetTakesNoNewKeyButNewValues) {
  Retained retained(kLimits);
  for (size_t i = 0; i < kLimits.keys_max; ++i) {
    (void)retained.Merge(Value(1, 1, "x", std::to_string(i)));
  }
  EXPECT_EQ(Error::Of(retained.CheckRoom(At(0), "name", "more", 10)),
            Error(errors::kRetainedFull, "the cluster already has 20 things, and the limit is 20",
                  "remove a thing"));
  EXPECT_TRUE(retained.CheckRoom(At(0), "name", "7", 10).ok());
  const absl::Status full = retained.CheckRoom(At(0), "name", "7", kLimits.bytes_max);
  EXPECT_EQ(full.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_NE(full.message().find("the limit is 1000; remove a thing"), std::string::npos) << full;
}

}  // namespace
}  // namespace muster::core::events
