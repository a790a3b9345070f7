// The parts of EventKeeper.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "src/agent/events/cursor_table.h"
#include "src/agent/events/event_backlog.h"

namespace muster::agent {
namespace {

using store::JournalBatch;
using store::JournalEntry;
using Strings = std::vector<std::string>;

constexpr TimePoint kNow = TimePoint::FromMicros(1'000'000);
constexpr HostId kAda = {1, 1};
constexpr HostId kBob = {2, 2};

JournalEntry Entry(uint64_t place, const HostId& sender = kAda, TimePoint sent_at = kNow) {
  JournalEntry entry;
  entry.place = {3, place};
  entry.sender = sender;
  auto event = std::make_shared<UserEvent>();
  event->sender = sender;
  event->sequence = {9, place};
  event->sent_at = sent_at;
  entry.event = event;
  return entry;
}

// ---- EventStream ----

TEST(EventStream, MemberEventsWaitForTheEntriesBeforeThem) {
  EventStream stream({3, 0});
  Strings seen;
  const auto other = [&](const std::string& name) {
    return [&seen, name](const Sequence& place) { seen.push_back(name + place.ToString()); };
  };
  stream.Listen([&](const JournalEntry& entry) { seen.push_back("e" + entry.place.ToString()); });
  stream.PlaceOther(other("a"));
  EXPECT_EQ(seen, Strings{"a3-1"}) << "at once";
  EXPECT_EQ(stream.PlaceEntry(), (Sequence{3, 2}));
  stream.PlaceOther(other("b"));
  EXPECT_EQ(stream.PlaceEntry(), (Sequence{3, 4}));
  stream.PlaceOther(other("c"));
  EXPECT_TRUE(stream.is_anybody_waiting());
  EXPECT_EQ(stream.newest(), (Sequence{3, 1}));
  stream.Show(Entry(2));
  EXPECT_EQ(seen, (Strings{"a3-1", "e3-2", "b3-3"}));
  EXPECT_EQ(stream.newest(), (Sequence{3, 3}));
  JournalEntry hidden = Entry(4);
  hidden.is_shown = false;
  stream.Show(hidden);
  EXPECT_EQ(seen.back(), "c3-5");
  EXPECT_EQ(seen.size(), 4u);
  EXPECT_FALSE(stream.is_anybody_waiting());
}

TEST(EventStream, AReaderCanPublishWithinItsCallback) {
  EventStream stream({3, 0});
  Strings seen;
  stream.PlaceEntry();
  stream.PlaceOther([&](const Sequence& first) {
    seen.push_back(first.ToString());
    stream.PlaceOther([&](const Sequence& second) { seen.push_back(second.ToString()); });
  });
  stream.Show(Entry(1));
  EXPECT_EQ(seen, (Strings{"3-2", "3-3"}));
}

// ---- EventBacklog ----

TEST(EventBacklog, ABatchHasOneStateOfEachThing) {
  EventBacklog backlog({});
  EXPECT_FALSE(backlog.has_next());
  JournalBatch& next = backlog.next();
  next.senders = {{kAda, {1, 1}, kNow}, {kBob, {1, 5}, kNow}, {kAda, {1, 2}, kNow}};
  next.cursors = {{"a", {3, 1}}, {"a", {3, 2}}, {"a", {3, 3}}, {"b", {3, 1}}};
  for (const char* payload : {"old", "new"}) {
    UserEvent event;
    event.name = "name";
    event.key = "key";
    event.payload = payload;
    next.retained.push_back(std::make_shared<const UserEvent>(event));
  }
  EXPECT_TRUE(backlog.has_next());
  const JournalBatch& batch = backlog.BeginWrite();
  EXPECT_FALSE(backlog.has_next());
  ASSERT_EQ(batch.senders.size(), 2u);
  EXPECT_EQ(batch.senders[0].sender, kBob);
  EXPECT_EQ(batch.senders[1].last, (Sequence{1, 2}));
  ASSERT_EQ(batch.cursors.size(), 2u);
  EXPECT_EQ(batch.cursors[0].after, (Sequence{3, 3}));
  ASSERT_EQ(batch.retained.size(), 1u);
  EXPECT_EQ(batch.retained[0]->payload, "new");
}

TEST(EventBacklog, AFailedBatchComesBeforeTheNextOne) {
  EventBacklog backlog({});
  backlog.next().entries = {Entry(1), Entry(2)};
  EXPECT_EQ(backlog.BeginWrite().entries.back().place, (Sequence{3, 2}));
  backlog.next().entries = {Entry(4)};
  EXPECT_EQ(backlog.After({3, 1})->place.number, 2u);
  EXPECT_EQ(backlog.After({3, 3})->place.number, 4u);
  EXPECT_EQ(backlog.After({3, 4}), nullptr);
  backlog.EndWrite(false);
  const store::JournalBatch& second = backlog.BeginWrite();
  EXPECT_EQ(second.entries.size(), 3u);
  EXPECT_EQ(second.entries.back().place, (Sequence{3, 4}));
  backlog.EndWrite(true);
  EXPECT_EQ(backlog.After({}), nullptr);
}

TEST(EventBacklog, AFailedBatchBringsNoRemovedCursorBack) {
  EventBacklog backlog({});
  backlog.next().cursors = {{"a", {3, 1}}, {"b", {3, 1}}};
  backlog.BeginWrite();
  backlog.next().ended_cursors = {"a"};
  backlog.EndWrite(false);
  ASSERT_EQ(backlog.next().cursors.size(), 1u);
  EXPECT_EQ(backlog.next().cursors[0].name, "b");
}

TEST(EventBacklog, GapsTakeThePlaceOfWhatIsTooMuch) {
  EventBacklog backlog({.events_max = 10, .bytes_max = 1000});
  for (uint64_t n = 1; n <= 10; ++n) {
    backlog.next().entries.push_back(Entry(n, n % 2 == 0 ? kAda : kBob));
  }
  backlog.Shorten({3, 8});
  EXPECT_EQ(backlog.next().entries.size(), 10u) << "it is not too much";
  backlog.next().entries.push_back(Entry(11));
  backlog.Shorten({3, 8});
  const std::vector<JournalEntry>& entries = backlog.next().entries;
  ASSERT_EQ(entries.size(), 5u);
  EXPECT_EQ(entries[0].sender, kBob);
  EXPECT_EQ(entries[0].first, (Sequence{9, 1}));
  EXPECT_EQ(entries[0].last, (Sequence{9, 7}));
  EXPECT_EQ(entries[1].place, (Sequence{3, 8}));
  EXPECT_EQ(entries[1].kind, JournalEntry::Kind::kGap);
  EXPECT_NE(entries[2].event, nullptr) << "readers have not seen it yet";
}

// ---- CursorTable ----

class CursorTableTest : public testing::Test {
 protected:
  absl::Status Set(const std::string& name, const Sequence& after) {
    return table_.Set(name, after, &changes_);
  }
  std::string PlaceOf(const std::string& name) {
    const store::JournalCursor* const cursor = table_.Find(name);
    return cursor == nullptr ? "none" : cursor->after.ToString();
  }

  TimePoint now_ = kNow;
  CursorTable table_{[this] { return now_; }};
  JournalBatch changes_;
};

TEST_F(CursorTableTest, ACursorNeverMovesBack) {
  EXPECT_EQ(PlaceOf("cache"), "none");
  ASSERT_TRUE(Set("cache", {3, 5}).ok());
  ASSERT_TRUE(Set("cache", {3, 4}).ok());
  EXPECT_EQ(PlaceOf("cache"), "3-5");
  ASSERT_TRUE(Set("cache", {4, 1}).ok());
  EXPECT_EQ(PlaceOf("cache"), "4-1");
  EXPECT_EQ(changes_.cursors.size(), 2u) << "only changes are written";
  ASSERT_TRUE(Set("from-start", {}).ok());
  EXPECT_EQ(PlaceOf("from-start"), "0-0");
}

TEST_F(CursorTableTest, BadNamesAreRefusedWithTheRule) {
  EXPECT_TRUE(Set("handler:0f-A_b./", {3, 5}).ok());
  for (const std::string& name : {std::string(), std::string("a b"), std::string(65, 'x')}) {
    const absl::Status refused = Set(name, {3, 5});
    EXPECT_EQ(refused.code(), absl::StatusCode::kInvalidArgument) << name;
    EXPECT_NE(refused.ToString().find("'" + name + "' must consist of 1 to 64 letters"),
              std::string::npos)
        << refused;
  }
}

TEST_F(CursorTableTest, ThirtyDaysWithoutAReaderEndACursor) {
  ASSERT_TRUE(Set("idle", {3, 5}).ok());
  now_ += Duration::Seconds(30 * 24 * 3600);
  ASSERT_EQ(table_.List().size(), 1u);
  EXPECT_EQ(table_.List()[0].ends_at, now_);
  now_ += Duration::Micros(1);
  EXPECT_EQ(PlaceOf("idle"), "none");
  EXPECT_TRUE(table_.List().empty());
  ASSERT_TRUE(Set("idle", {3, 1}).ok()) << "it begins anew";
  EXPECT_EQ(PlaceOf("idle"), "3-1");
}

TEST_F(CursorTableTest, AReaderThatComesBackKeepsItsCursor) {
  for (size_t n = 1; n < 5; ++n) {
    ASSERT_TRUE(Set("slow", {3, 1}).ok());
    EXPECT_EQ(changes_.cursors.size(), n) << "the time is saved";
    now_ += CursorTable::kUnusedMax;
    EXPECT_EQ(PlaceOf("slow"), "3-1");
  }
}

TEST_F(CursorTableTest, AReaderThatStaysKeepsItsCursorWithoutEvents) {
  EXPECT_EQ(table_.Hold("web"), nullptr);
  ASSERT_TRUE(Set("web", {3, 1}).ok());
  std::shared_ptr<void> reader = table_.Hold("web");
  now_ += CursorTable::kUnusedMax * 3;
  table_.Sweep(&changes_);
  EXPECT_EQ(changes_.cursors.back().read_at, now_) << "for the run after a crash";
  EXPECT_EQ(table_.List().at(0).readers, 1u);
  now_ += CursorTable::kUnusedMax;
  reader.reset();
  now_ += CursorTable::kUnusedMax;
  EXPECT_EQ(PlaceOf("web"), "3-1");
  now_ += Duration::Micros(1);
  table_.Sweep(&changes_);
  EXPECT_EQ(changes_.ended_cursors, Strings{"web"});
  EXPECT_TRUE(changes_.cursors.empty());
}

TEST_F(CursorTableTest, ARestartLeavesTheTimeAsItIs) {
  now_ += CursorTable::kUnusedMax;
  table_.Restore({"old", {3, 2}, kNow - Duration::Micros(1)}, &changes_);
  table_.Restore({"young", {3, 3}, kNow}, &changes_);
  table_.Restore({"of-older-version", {3, 4}}, &changes_);
  EXPECT_EQ(PlaceOf("old"), "none");
  EXPECT_EQ(PlaceOf("young"), "3-3");
  ASSERT_EQ(changes_.cursors.size(), 1u) << "its time begins now, and not again at the next start";
  EXPECT_EQ(changes_.cursors[0].read_at, now_);
}

TEST_F(CursorTableTest, ExpiredAndRemovedCursorsMakeRoom) {
  ASSERT_TRUE(Set("expires", {3, 1}).ok());
  now_ += CursorTable::kUnusedMax;
  for (size_t n = 1; n < CursorTable::kCursorsMax; ++n) {
    ASSERT_TRUE(Set("c" + std::to_string(n), {3, 1}).ok());
  }
  const absl::Status refused = Set("one-more", {3, 1});
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition) << refused;
  for (const char* part : {"1024 cursors", "muster cursors list", "muster cursors remove"}) {
    EXPECT_NE(refused.ToString().find(part), std::string::npos) << refused;
  }
  EXPECT_TRUE(Set("c1", {3, 2}).ok()) << "known ones still move";
  now_ += Duration::Micros(1);
  EXPECT_TRUE(Set("one-more", {3, 1}).ok());
  table_.Remove("c1", &changes_);
  EXPECT_TRUE(Set("another", {3, 1}).ok());
  EXPECT_EQ(changes_.ended_cursors, (Strings{"expires", "c1"}));
}

}  // namespace
}  // namespace muster::agent
