#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/base/rng.h"
#include "src/base/time.h"
#include "src/sim/world/timeline.h"

namespace muster::sim {
namespace {

constexpr TimePoint AtMicros(int64_t us) { return TimePoint::FromMicros(us); }

template <typename T>
T Take(EventQueue<T>* queue, TimePoint* at) {
  const auto slot = queue->Pop(at);
  T entry = (*queue)[slot];
  queue->Release(slot);
  return entry;
}

TEST(EventQueueTest, EarliestFirstAndAtOneInstantInTheOrderOfPush) {
  Rng rng(7);
  EventQueue<int> queue;
  std::vector<std::pair<int64_t, int>> expected;
  for (int i = 0; i < 2000; ++i) {
    const int64_t at = static_cast<int64_t>(rng.Below(50));
    queue.Push(AtMicros(at)) = i;
    expected.emplace_back(at, i);
  }
  std::stable_sort(expected.begin(), expected.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  EXPECT_EQ(queue.size(), expected.size());
  for (const auto& [us, entry] : expected) {
    ASSERT_EQ(queue.next(), AtMicros(us));
    TimePoint at;
    ASSERT_EQ(Take(&queue, &at), entry);
    ASSERT_EQ(at, AtMicros(us));
  }
  EXPECT_TRUE(queue.empty());
  EXPECT_TRUE(queue.next().is_never());
}

TEST(EventQueueTest, SlotsAndTheirMemoryAreUsedAgain) {
  EventQueue<std::string> queue;
  queue.Push(AtMicros(1)).assign(10'000, 'x');
  TimePoint at;
  queue.Release(queue.Pop(&at));
  const std::string& again = queue.Push(AtMicros(2));
  EXPECT_GE(again.capacity(), 10'000u);
  for (int round = 0; round < 1000; ++round) {
    queue.Push(AtMicros(3 + round)).assign("entry");
    queue.Release(queue.Pop(&at));
  }
  EXPECT_EQ(queue.slots(), 2u);
}

TEST(EventQueueTest, AnEntryStaysWhileOthersArePushed) {
  EventQueue<std::string> queue;
  queue.Push(AtMicros(1)) = "first";
  TimePoint at;
  const auto slot = queue.Pop(&at);
  const std::string& entry = queue[slot];
  for (int i = 0; i < 1000; ++i) queue.Push(AtMicros(2)) = "other";
  EXPECT_EQ(entry, "first");
  queue.Release(slot);
}

}  // namespace
}  // namespace muster::sim
