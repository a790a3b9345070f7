#include "src/core/events/history.h"

#include "gtest/gtest.h"
#include "tests/unit/core/events/sample_events.h"

namespace muster::core::events {
namespace {

constexpr size_t kBytes = size_t{8} * 1024 * 1024;

TEST(HistoryTest, TheEventThatWasSentFirstGoesFirst) {
  History history(16, kBytes);
  for (uint64_t sender = 0; sender < 16; ++sender) {
    history.Add(Shared(MakeEvent(sender, 1, static_cast<int64_t>(1000 - sender))));
  }
  history.Add(Shared(MakeEvent(20, 1, 2000)));
  EXPECT_EQ(history.Find(IdOf(15), {1, 1}), nullptr);
  EXPECT_EQ(history.DroppedOf(IdOf(15)), (Sequence{1, 1}));
  EXPECT_EQ(history.horizon(), At(985));
  history.Add(Shared(MakeEvent(21, 1, 0)));
  EXPECT_EQ(history.Find(IdOf(21), {1, 1}), nullptr) << "it is the oldest itself";
  EXPECT_EQ(history.size(), 16u);
  history.Check();
}

TEST(HistoryTest, OneSenderFillsAQuarter) {
  History history(16, kBytes);
  for (uint64_t number = 1; number <= 6; ++number) history.Add(Shared(MakeEvent(1, number)));
  EXPECT_EQ(history.size(), 4u);
  EXPECT_EQ(history.DroppedOf(IdOf(1)), (Sequence{1, 2}));
  EXPECT_EQ(history.After(IdOf(1), {})->sequence, (Sequence{1, 3}));
  EXPECT_EQ(history.After(IdOf(1), {1, 6}), nullptr);
}

TEST(HistoryTest, ASenderWaitsUntilItsOldestEventIsNotYoung) {
  History history(16, kBytes);
  EXPECT_LE(history.RoomAt(IdOf(1), 10), At(0));
  for (uint64_t number = 1; number <= 4; ++number) {
    history.Add(Shared(MakeEvent(1, number, static_cast<int64_t>(number))));
  }
  EXPECT_EQ(history.RoomAt(IdOf(1), 10), At(1) + History::kYoung);
  EXPECT_LE(history.RoomAt(IdOf(2), 10), At(0)) << "other senders do not wait";
}

TEST(HistoryTest, ARangeIsPassedOnOnce) {
  History history(16, kBytes);
  history.Add(Shared(MakeEvent(1, 1)));
  EXPECT_TRUE(history.BeginRange(IdOf(1), {1, 1}, {10, 20}));
  EXPECT_FALSE(history.BeginRange(IdOf(1), {1, 1}, {10, 20}));
  EXPECT_FALSE(history.BeginRange(IdOf(1), {1, 1}, {12, 20}));
  EXPECT_TRUE(history.BeginRange(IdOf(1), {1, 1}, {10, 30}));
  EXPECT_FALSE(history.BeginRange(IdOf(1), {1, 2}, {10, 30})) << "it is not held";
}

TEST(HistoryTest, ConfirmedEventsMakeRoomAtOnce) {
  History history(16, kBytes);
  history.Confirm(IdOf(1), {});
  for (uint64_t number = 1; number <= 4; ++number) history.Add(Shared(MakeEvent(1, number)));
  EXPECT_EQ(history.OwnRoomAt(10), At(0) + History::kYoung);
  history.Confirm(IdOf(1), {1, 1});
  EXPECT_LE(history.OwnRoomAt(10), At(0));
  history.Add(Shared(MakeEvent(1, 5)));
  EXPECT_EQ(history.OwnRoomAt(10), At(0) + History::kYoung);
}

TEST(HistoryTest, BurstsPushOutNeitherAQuietSenderNorOwnUnconfirmedEvents) {
  History history(16, kBytes);
  history.Confirm(IdOf(0), {});
  history.Add(Shared(MakeEvent(9, 1)));
  for (uint64_t number = 1; number <= 4; ++number) history.Add(Shared(MakeEvent(0, number, 1)));
  for (uint64_t number = 1; number <= 20; ++number) {
    for (uint64_t sender = 1; sender <= 5; ++sender)
      history.Add(Shared(MakeEvent(sender, number, 2)));
  }
  EXPECT_NE(history.Find(IdOf(9), {1, 1}), nullptr);
  EXPECT_NE(history.Find(IdOf(0), {1, 1}), nullptr);
  history.Add(Shared(MakeEvent(8, 1, 11'000)));
  EXPECT_EQ(history.Find(IdOf(9), {1, 1}), nullptr) << "now it is old";
  history.Check();
}

}  // namespace
}  // namespace muster::core::events
