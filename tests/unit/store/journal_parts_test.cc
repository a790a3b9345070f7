#include <gtest/gtest.h>

#include <limits>
#include <string>
#include <vector>

#include "src/store/journal/journal_tables.h"
#include "src/store/journal/journal_trimmer.h"
#include "src/store/sqlite/sqlite_files.h"
#include "tests/unit/store/journal_place.h"

namespace muster::store {
namespace {

using Strings = std::vector<std::string>;

class JournalPartsTest : public fixtures::JournalPlaceTest {};

TEST_F(JournalPartsTest, PlacesKeepTheirOrderAsNumbers) {
  const std::vector<Sequence> places = {
      {0, 0}, {0, 1}, {1, 0}, {1, 7}, {1, (1ull << 38) - 1}, {2, 0}, {2, 1}, {(1ull << 25) - 1, 5}};
  for (size_t i = 0; i < places.size(); ++i) {
    EXPECT_EQ(UnpackPlace(PackPlace(places[i])), places[i]);
    EXPECT_TRUE(i == 0 || PackPlace(places[i - 1]) < PackPlace(places[i])) << i;
  }
  EXPECT_LT(PackPlace({1, 1ull << 60}), PackPlace({2, 0}));
  EXPECT_EQ(PackPlace({1ull << 25, 0}), std::numeric_limits<int64_t>::max());
}

TEST_F(JournalPartsTest, LostEventsBecomeOneGapForEachSender) {
  LostEvents lost;
  JournalEntry gap = Entry(2, Event(2, 9));
  gap.event = nullptr;
  gap.kind = JournalEntry::Kind::kGap;
  gap.first = {5, 4};
  gap.last = {5, 8};
  lost.Add(Entry(1, Event(1, 5)));
  lost.Add(gap);
  lost.Add(Entry(3, Event(2, 9)));
  lost.Add(Entry(4, Event(1, 6)));
  EXPECT_EQ(Lines(lost.Take()), (Strings{"3-3 n2:4..9 lost", "3-4 n1:5..6 lost"}));
  EXPECT_TRUE(lost.Take().empty());
}

// Each of very many senders has lost one event, again and again.
TEST_F(JournalPartsTest, ManyGapsBecomeFew) {
  ASSERT_TRUE(CreateSqliteFile(path()).ok());
  absl::StatusOr<SqliteDatabase> database = OpenSqliteDatabase(path(), JournalTables::Schema());
  ASSERT_TRUE(database.ok()) << database.status();
  JournalClock clock;
  clock.Begin(now());
  JournalTables tables(&database->connection, &clock);
  JournalTrimmer trimmer({.events_max = 160, .bytes_max = 1 << 20});
  constexpr uint64_t kSenders = 100;
  uint64_t place = 0;
  for (uint64_t number = 1; number <= 90; ++number) {
    const absl::Status status = database->connection.InTransaction([&]() -> absl::Status {
      for (uint64_t sender = 1; sender <= kSenders; ++sender) {
        const JournalEntry entry = Entry(++place, Event(sender, number));
        if (absl::Status added = tables.AddEntry(entry); !added.ok()) return added;
        trimmer.Count(entry);
      }
      return trimmer.Trim(&tables);
    });
    ASSERT_TRUE(status.ok()) << status;
  }
  size_t gaps = 0;
  std::vector<uint64_t> next(kSenders, 1);
  const auto check = [&](const JournalEntry& entry) {
    gaps += entry.event == nullptr;
    const uint64_t first = entry.event ? entry.event->sequence.number : entry.first.number;
    uint64_t& wanted = next.at(entry.sender.lo - 1);
    EXPECT_EQ(first, wanted) << "nothing is missing without a gap";
    wanted = (entry.event ? first : entry.last.number) + 1;
    return true;
  };
  ASSERT_TRUE(tables.Visit(JournalTables::kAll, {}, check).ok());
  EXPECT_EQ(next, std::vector<uint64_t>(kSenders, 91));
  EXPECT_LE(gaps, JournalTrimmer::kGapsMax);
  EXPECT_GT(gaps, JournalTrimmer::kGapsMax / 4);
}

TEST_F(JournalPartsTest, FieldsOfALaterVersionStayWithTheEvent) {
  UserEvent event;
  event.name = "deploy";
  event.unread = "later";
  const JournalClock clock;
  EXPECT_EQ(DecodeEvent(Encode(event, clock), clock)->unread, "later");
}

}  // namespace
}  // namespace muster::store
