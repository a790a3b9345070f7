#include "src/store/journal/journal.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "src/base/rng.h"
#include "src/store/journal/journal_tables.h"
#include "src/store/sqlite/sqlite_connection.h"
#include "src/store/sqlite/sqlite_files.h"
#include "tests/unit/store/journal_place.h"

namespace muster::store {
namespace {

using Strings = std::vector<std::string>;

class JournalTest : public fixtures::JournalPlaceTest {
 protected:
  std::unique_ptr<Journal> Open(JournalLimits limits = {}) {
    auto journal = std::make_unique<Journal>(folder_, limits);
    const absl::StatusOr<Journal::Contents> loaded = journal->Load(now());
    EXPECT_TRUE(loaded.ok()) << loaded.status();
    if (loaded.ok()) loaded_ = *loaded;
    return journal;
  }
  // The entries of a file that a new run finds.
  Strings OnDisk() {
    Open();
    return Lines(loaded_.state.entries);
  }
  std::string ReadFile() const {
    std::ifstream file(path(), std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), {});
  }
  void WriteFile(const std::string& bytes) const {
    std::ofstream(path(), std::ios::binary | std::ios::trunc) << bytes;
  }

  // Runs SQL as the sqlite3 tool would; the first value of the last row.
  std::string Sql(const std::string& sql) const {
    sqlite3* database = nullptr;
    std::string value;
    EXPECT_EQ(sqlite3_open(path().c_str(), &database), SQLITE_OK);
    const auto keep = [](void* out, int, char** values, char**) {
      *static_cast<std::string*>(out) = values[0];
      return 0;
    };
    EXPECT_EQ(sqlite3_exec(database, sql.c_str(), keep, &value, nullptr), SQLITE_OK)
        << sqlite3_errmsg(database);
    sqlite3_close(database);
    return value;
  }

  Journal::Contents loaded_;
};

TEST_F(JournalTest, AFileBeginsWithItsFirstEvent) {
  const auto journal = Open();
  EXPECT_EQ(loaded_.away, Duration::Max());
  EXPECT_TRUE(journal->Read({}, 10)->empty());
  EXPECT_FALSE(std::filesystem::exists(path())) << "an agent without events needs no file";
  ASSERT_TRUE(journal->Write(Batch(1, Event(1, 1)), now()).ok());
  struct stat info {};
  ASSERT_EQ(stat(path().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 07777, 0600u);
  EXPECT_EQ(Lines(journal->Read({}, 10)), Strings{"3-1 n1:1"});
}

TEST_F(JournalTest, TheNextRunFindsEverything) {
  JournalBatch batch = Batch(1, Event(1, 7, std::string("any\0bytes\xff", 10)));
  batch.entries.back().event = [&] {
    UserEvent event = *batch.entries.back().event;
    event.version = uint64_t{1} << 63;
    event.key = "web-1 a";
    return std::make_shared<const UserEvent>(event);
  }();
  batch.retained = {batch.entries.back().event};
  JournalEntry gap;
  gap.place = {3, 2};
  gap.kind = JournalEntry::Kind::kGap;
  gap.sender = Host(2);
  gap.first = {1, 5};
  gap.last = {2, 9};
  batch.entries.push_back(gap);
  JournalEntry hidden = Entry(3, Event(1, 8));
  hidden.is_shown = false;
  batch.entries.push_back(hidden);
  batch.cursors = {{"cache", {3, 1}}, {"old", {2, 1}}};
  ASSERT_TRUE(Open()->Write(batch, now()).ok());

  Pass(Duration::Seconds(10));
  Open();
  EXPECT_EQ(loaded_.away, Duration::Seconds(10));
  const JournalBatch& state = loaded_.state;
  ASSERT_EQ(state.entries.size(), 3u);
  const JournalEntry& first = state.entries[0];
  EXPECT_EQ(first.place, (Sequence{3, 1}));
  EXPECT_EQ(first.time_us, batch.entries[0].time_us);
  EXPECT_EQ(first.sender_name, "n1");
  const UserEvent& event = *first.event;
  EXPECT_EQ(event.sender, Host(1));
  EXPECT_EQ(event.sequence, (Sequence{5, 7}));
  EXPECT_EQ(event.previous, (Sequence{5, 6}));
  EXPECT_EQ(event.sent_at, monotonic_ - Duration::Seconds(10));
  EXPECT_EQ(event.version, uint64_t{1} << 63);
  EXPECT_EQ(event.name + "/" + event.key, "deploy/web-1 a");
  EXPECT_EQ(event.payload, std::string("any\0bytes\xff", 10));
  EXPECT_EQ(state.entries[1].kind, JournalEntry::Kind::kGap);
  EXPECT_EQ(state.entries[1].sender, Host(2));
  EXPECT_EQ(state.entries[1].first, (Sequence{1, 5}));
  EXPECT_EQ(state.entries[1].last, (Sequence{2, 9}));
  EXPECT_FALSE(state.entries[2].is_shown);
  ASSERT_EQ(state.senders.size(), 1u);
  EXPECT_EQ(state.senders[0].sender, Host(1));
  EXPECT_EQ(state.senders[0].last, (Sequence{5, 7}));
  EXPECT_EQ(state.senders[0].sent_at, monotonic_ - Duration::Seconds(10));
  ASSERT_EQ(state.retained.size(), 1u);
  EXPECT_EQ(state.retained[0]->payload, event.payload);
  ASSERT_EQ(state.cursors.size(), 2u);
  EXPECT_EQ(state.cursors[0].name + " " + state.cursors[0].after.ToString(), "cache 3-1");
}

TEST_F(JournalTest, WhatIsWrittenAgainReplacesTheOldState) {
  const auto journal = Open();
  JournalBatch batch = Batch(1, Keyed(1, 1, "k"));
  batch.retained = {batch.entries[0].event};
  batch.cursors = {{"a", {3, 1}}, {"b", {3, 1}}};
  ASSERT_TRUE(journal->Write(batch, now()).ok());
  batch = Batch(2, Keyed(1, 2, "k"));
  batch.retained = {batch.entries[0].event};
  batch.cursors = {{"a", {3, 2}}};
  batch.ended_cursors = {"b", "unknown"};
  ASSERT_TRUE(journal->Write(batch, now()).ok());
  Open();
  ASSERT_EQ(loaded_.state.senders.size(), 1u);
  EXPECT_EQ(loaded_.state.senders[0].last.number, 2u);
  ASSERT_EQ(loaded_.state.retained.size(), 1u);
  EXPECT_EQ(loaded_.state.retained[0]->payload, "2");
  ASSERT_EQ(loaded_.state.cursors.size(), 1u);
  EXPECT_EQ(loaded_.state.cursors[0].after, (Sequence{3, 2}));
}

TEST_F(JournalTest, AnEntryReplacesTheRowOfItsPlace) {
  const auto journal = Open();
  for (uint64_t n = 1; n <= 3; ++n) ASSERT_TRUE(journal->Write(Batch(n, Event(1, n)), now()).ok());
  ASSERT_TRUE(journal->Write(Batch(2, Event(2, 7)), now()).ok());
  EXPECT_EQ(OnDisk(), (Strings{"3-1 n1:1", "3-2 n2:7", "3-3 n1:3"}));
}

TEST_F(JournalTest, ErasingEntriesLeavesTheRowsBetweenThem) {
  {
    const auto journal = Open();
    for (uint64_t n = 1; n <= 7; ++n) {
      ASSERT_TRUE(journal->Write(Batch(n, Event(1, n)), now()).ok());
    }
    SqliteConnection connection = *SqliteConnection::Open(path());
    JournalClock clock;
    JournalTables tables(&connection, &clock);
    std::vector<JournalEntry> erased;
    for (const uint64_t n : {1, 2, 4, 5, 7}) erased.push_back(Entry(n, Event(1, n)));
    ASSERT_TRUE(tables.EraseEntries(erased).ok());
  }
  EXPECT_EQ(OnDisk(), (Strings{"3-3 n1:3", "3-6 n1:6"}));
}

TEST_F(JournalTest, TheTimeOfACursorIsUnknownAfterAnOlderVersionRan) {
  JournalBatch batch;
  batch.cursors = {{"a", {3, 1}, now().monotonic}};
  ASSERT_TRUE(Open()->Write(batch, now()).ok());
  Open();
  EXPECT_TRUE(loaded_.state.cursors.at(0).read_at);
  {
    auto database = OpenSqliteDatabase(folder_ + "/events.db", JournalTables::Schema());
    ASSERT_TRUE(database.ok());
    const JournalClock clock;
    // A sign of life with only the field wall_us.
    ASSERT_TRUE(JournalTables(&database->connection, &clock).Put("t", "\x50\x01").ok());
  }
  Open();
  EXPECT_FALSE(loaded_.state.cursors.at(0).read_at);
  EXPECT_EQ(loaded_.state.cursors.at(0).after, (Sequence{3, 1}));
}

// ---- Reading ----

TEST_F(JournalTest, ReadersGetTheLatestOfEachKeyAndNothingHidden) {
  const auto journal = Open();
  JournalBatch batch;
  batch.entries = {Entry(1, Keyed(1, 1, "a")), Entry(2, Keyed(1, 2, "b")), Entry(3, Event(2, 1)),
                   Entry(4, Keyed(2, 2, "a")), Entry(5, Keyed(1, 3, "b")), Entry(6, Event(2, 3))};
  batch.entries[4].is_shown = false;  // an older value of "b", which came late
  ASSERT_TRUE(journal->Write(batch, now()).ok());
  EXPECT_EQ(Lines(journal->Read({}, 10)),
            (Strings{"3-2 n1:2", "3-3 n2:1", "3-4 n2:2", "3-6 n2:3"}));
  EXPECT_EQ(Lines(journal->Read({3, 2}, 2)), (Strings{"3-3 n2:1", "3-4 n2:2"}));
  EXPECT_TRUE(journal->Read({3, 6}, 10)->empty());
  EXPECT_TRUE(journal->Read({uint64_t{1} << 50, 1}, 10)->empty()) << "no agent gives out this id";
  EXPECT_EQ(journal->Read({2, uint64_t{1} << 50}, 10)->size(), 4u) << "an earlier run";
}

// ---- Limits ----

TEST_F(JournalTest, TheOldestEventsGoAndLeaveAGapForEachSender) {
  const auto journal = Open({.events_max = 32, .bytes_max = 1 << 20});
  for (uint64_t n = 1; n <= 5; ++n) {
    JournalBatch batch;
    for (uint64_t sender = 1; sender <= 8; ++sender) {
      batch.entries.push_back(Entry(8 * n + sender, Event(sender, n)));
    }
    ASSERT_TRUE(journal->Write(batch, now()).ok());
  }
  Strings lines = Lines(journal->Read({}, 100));
  EXPECT_EQ(lines.size(), 8u + 30u) << "it drops two more than it must";
  lines.erase(lines.begin(), lines.begin() + 5);
  lines.resize(4);
  EXPECT_EQ(lines,
            (Strings{"3-16 n8:1..1 lost", "3-17 n1:1..2 lost", "3-18 n2:1..2 lost", "3-19 n3:2"}));
  EXPECT_EQ(Lines(journal->Read({3, 16}, 1)), Strings{"3-17 n1:1..2 lost"});
  EXPECT_EQ(Lines(journal->Read({3, 18}, 1)), Strings{"3-19 n3:2"}) << "it has confirmed the gaps";
}

TEST_F(JournalTest, OneSenderFillsAQuarterAtMost) {
  const auto journal = Open({.events_max = 16, .bytes_max = 1 << 20});
  ASSERT_TRUE(journal->Write(Batch(1, Event(1, 1)), now()).ok());
  for (uint64_t n = 1; n <= 100; ++n) {
    ASSERT_TRUE(journal->Write(Batch(1 + n, Event(2, n)), now()).ok());
  }
  const Strings events = {"3-98 n2:97", "3-99 n2:98", "3-100 n2:99", "3-101 n2:100"};
  Strings wanted = {"3-1 n1:1", "3-97 n2:1..96 lost"};
  wanted.insert(wanted.end(), events.begin(), events.end());
  EXPECT_EQ(Lines(journal->Read({}, 200)), wanted);
  EXPECT_EQ(Lines(journal->Read({}, 2)), (Strings{"3-1 n1:1", "3-97 n2:1..96 lost"}));
  EXPECT_EQ(Lines(journal->Read({3, 50}, 1)), Strings{"3-97 n2:50..96 lost"})
      << "only what this reader has lost";
  EXPECT_EQ(Lines(journal->Read({3, 97}, 200)), events);
}

TEST_F(JournalTest, BytesCountToo) {
  const auto journal = Open({.events_max = 1000, .bytes_max = 16'000});
  for (uint64_t n = 1; n <= 32; ++n) {
    ASSERT_TRUE(journal->Write(Batch(n, Event(n, 1, std::string(994, 'x'))), now()).ok());
  }
  size_t events = 0;
  const std::vector<JournalEntry> entries = *journal->Read({}, 100);
  for (const JournalEntry& entry : entries) events += entry.event != nullptr;
  EXPECT_EQ(events, 16u);
  EXPECT_EQ(entries.size(), 32u) << "a gap for each of the others";
}

TEST_F(JournalTest, NobodyMissesWhatWasReplacedOrHidden) {
  const auto journal = Open({.events_max = 64, .bytes_max = 1 << 20});
  for (uint64_t n = 1; n <= 120; n += 40) {
    JournalBatch batch;
    for (uint64_t i = n; i < n + 40; ++i) {
      batch.entries.push_back(Entry(i, n == 1 ? Keyed(i % 8 + 1, i, "k") : Event(i % 8 + 1, i)));
      batch.entries.back().is_shown = n == 1;
    }
    ASSERT_TRUE(journal->Write(batch, now()).ok());
    const std::string wanted = n < 80 ? "3-40 n1:40" : "3-40 n1:40..40 lost";
    EXPECT_EQ(Lines(journal->Read({}, 100)), Strings{wanted});
  }
}

// ---- Crashes and clocks ----

TEST_F(JournalTest, AKilledAgentLeavesWholeBatches) {
  constexpr uint64_t kBatch = 20;
  int ready[2];
  ASSERT_EQ(pipe(ready), 0);
  for (int round = 0; round < 5; ++round) {
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      Journal journal(folder_, {});
      const absl::StatusOr<Journal::Contents> loaded = journal.Load(now());
      uint64_t n = loaded.ok() ? loaded->state.entries.size() : 0;
      for (bool is_first = true;; is_first = false) {
        JournalBatch batch;
        for (uint64_t i = 0; i < kBatch; ++i, ++n)
          batch.entries.push_back(Entry(n + 1, Event(1 + n % 5, n + 1)));
        batch.senders = {{Host(1), {5, n}, monotonic_}};
        if (!journal.Write(batch, now()).ok()) _exit(1);
        if (is_first && write(ready[1], "x", 1) != 1) _exit(1);
      }
    }
    char byte = 0;
    ASSERT_EQ(read(ready[0], &byte, 1), 1);
    kill(child, SIGKILL);
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    ASSERT_TRUE(WIFSIGNALED(status));
    Open();
    const JournalBatch& state = loaded_.state;
    ASSERT_GT(state.entries.size(), 0u);
    EXPECT_EQ(state.entries.size() % kBatch, 0u);
    ASSERT_EQ(state.senders.size(), 1u);
    EXPECT_EQ(state.senders[0].last, state.entries.back().event->sequence);
  }
  close(ready[0]);
  close(ready[1]);
}

TEST_F(JournalTest, AgesOutliveAReboot) {
  ASSERT_TRUE(Open()->Write(Batch(1, Event(1, 1)), now()).ok());
  Reboot(Duration::Seconds(3600));
  Open();
  EXPECT_EQ(loaded_.away, Duration::Seconds(3600));
  EXPECT_EQ(monotonic_ - loaded_.state.entries[0].event->sent_at, Duration::Seconds(3600));
}

TEST_F(JournalTest, AChangeOfTheWallClockMakesNothingOlder) {
  constexpr Duration kYear = Duration::Seconds(365 * 24 * 3600);
  {
    // The host starts with a wrong clock, which is then corrected.
    const auto journal = Open();
    ASSERT_TRUE(journal->Write(Batch(1, Event(1, 1)), now()).ok());
    Pass(Duration::Seconds(4000));
    wall_us_ += kYear.micros();
    ASSERT_TRUE(journal->Write(Batch(2, Event(1, 2)), now()).ok());
  }
  Reboot(Duration::Seconds(100));
  {
    Open();
    EXPECT_EQ(loaded_.away, Duration::Seconds(100));
    EXPECT_EQ(monotonic_ - loaded_.state.entries[0].event->sent_at, Duration::Seconds(4100));
  }
  wall_us_ -= kYear.micros();
  Open();
  EXPECT_EQ(loaded_.away, Duration::Zero()) << "it was set back while no agent ran";
  EXPECT_EQ(monotonic_ - loaded_.state.entries[0].event->sent_at, Duration::Seconds(4000));
}

TEST_F(JournalTest, SilentSendersAreForgottenButRemovalsAreNot) {
  UserEvent removal = Keyed(1, 1, "gone");
  removal.payload.clear();
  removal.version = 2;
  JournalBatch batch = Batch(1, removal);
  batch.entries.clear();
  batch.retained = {std::make_shared<const UserEvent>(removal),
                    std::make_shared<const UserEvent>(Keyed(1, 2, "there"))};
  auto journal = Open();
  ASSERT_TRUE(journal->Write(batch, now()).ok());
  Pass(Journal::kMemory);
  Open();
  EXPECT_EQ(loaded_.state.retained.size(), 2u);
  EXPECT_EQ(loaded_.state.senders.size(), 1u);
  Pass(Duration::Seconds(1));
  Open();
  EXPECT_EQ(loaded_.state.retained.size(), 2u);
  EXPECT_TRUE(loaded_.state.senders.empty());
  // The next sign of life removes them from the file.
  const auto rows = [this] { return Sql("SELECT count(*) FROM state"); };
  EXPECT_EQ(rows(), "6");
  ASSERT_TRUE(journal->Write({}, now()).ok());
  EXPECT_EQ(rows(), "5");
}

TEST_F(JournalTest, OnlyOldRemovalsWithTheLowestRanksAreEvicted) {
  const auto journal = Open();
  const auto remove = [&](uint64_t first, uint64_t count) {
    JournalBatch batch;
    for (uint64_t version = first; version < first + count; ++version) {
      UserEvent removal = Keyed(1, version, std::to_string(version));
      removal.payload.clear();
      removal.version = version;
      batch.retained.push_back(std::make_shared<const UserEvent>(removal));
    }
    ASSERT_TRUE(journal->Write(batch, now()).ok());
  };
  remove(2, UserEvent::kRemovalsMax + 2);
  Pass(Journal::kMemory * 2);
  remove(1, 1);
  EXPECT_EQ(Sql("SELECT count(*) FROM state WHERE length(key) > 1"),
            std::to_string(UserEvent::kRemovalsMax + 1));
  Open();
  EXPECT_EQ(loaded_.state.retained.size(), UserEvent::kRemovalsMax + 1);
  for (const UserEventRef& removal : loaded_.state.retained) {
    ASSERT_TRUE(removal->version == 1 || removal->version > 3);
  }
}

TEST_F(JournalTest, EachChangeOfTheLevelIsRecorded) {
  const auto journal = Open();
  for (const bool keeps_removals : {true, false, true}) {
    ASSERT_TRUE(journal->Write({}, now(), {1, keeps_removals}).ok());
    Open();
    EXPECT_EQ(loaded_.label.keeps_removals, keeps_removals);
  }
}

// ---- Other versions of Muster ----

TEST_F(JournalTest, AdditionsOfALaterVersionAreKept) {
  ASSERT_TRUE(Open()->Write(Batch(1, Keyed(1, 1, "k")), now()).ok());
  Sql("ALTER TABLE stream ADD COLUMN zone TEXT DEFAULT 'a'; ALTER TABLE state ADD COLUMN zone TEXT;"
      "DROP INDEX stream_subject; CREATE INDEX later ON stream(subject, zone, place);"
      "CREATE TABLE zones(x); INSERT INTO zones VALUES(7)");
  const auto journal = Open();
  EXPECT_EQ(Lines(loaded_.state.entries), Strings{"3-1 n1:1"});
  ASSERT_TRUE(journal->Write(Batch(2, Keyed(1, 2, "k")), now()).ok());
  EXPECT_EQ(Lines(journal->Read({}, 10)), Strings{"3-2 n1:2"});
  EXPECT_TRUE(journal->TakeNotices().empty());
  EXPECT_EQ(Sql("SELECT group_concat(zone) || x FROM stream, zones"), "a,a7");
}

TEST_F(JournalTest, RowsOfUnknownKindsStayWhereTheyAre) {
  const JournalLimits limits = {.events_max = 16, .bytes_max = 1 << 20};
  JournalBatch later = Batch(1, Event(1, 1));
  later.entries[0].kind = static_cast<JournalEntry::Kind>(3);
  ASSERT_TRUE(Open(limits)->Write(later, now()).ok());
  {
    SqliteConnection connection = *SqliteConnection::Open(path());
    JournalClock clock;
    JournalTables tables(&connection, &clock);
    for (const char* key : {"", "zone"}) ASSERT_TRUE(tables.Put(key, "later").ok());
  }
  const auto journal = Open(limits);
  EXPECT_TRUE(loaded_.state.entries.empty());
  for (uint64_t n = 2; n <= 60; ++n) {
    ASSERT_TRUE(journal->Write(Batch(n, Event(n % 8 + 1, n)), now()).ok());
  }
  EXPECT_EQ(Lines(journal->Read({3, 59}, 10)), Strings{"3-60 n5:60"});
  EXPECT_EQ(Sql("SELECT count(*) FROM stream WHERE place = " + std::to_string(PackPlace({3, 1}))),
            "1")
      << "neither dropped nor counted";
  EXPECT_EQ(Sql("SELECT count(*) FROM state WHERE key IN (x'', CAST('zone' AS BLOB))"), "2");
  EXPECT_TRUE(journal->TakeNotices().empty());
}

TEST_F(JournalTest, ANewerFormatIsNeitherReadNorReplaced) {
  ASSERT_TRUE(Open()->Write(Batch(1, Event(1, 1)), now()).ok());
  Sql("PRAGMA user_version=" + std::to_string(0x02020202));
  const std::string before = ReadFile();
  Journal journal(folder_, {});
  const absl::Status status = journal.Load(now()).status();
  EXPECT_EQ(status.message(),
            path() +
                " has format 2, and this version of Muster reads only format 1; install the newer "
                "version of Muster again; then run `muster restart`");
  EXPECT_EQ(journal.Write(Batch(2, Event(1, 2)), now()), status);
  EXPECT_EQ(journal.Read({}, 10).status(), status);
  EXPECT_EQ(ReadFile(), before);
  EXPECT_FALSE(std::filesystem::exists(path() + ".damaged-1"));
}

// ---- Damage ----

TEST_F(JournalTest, ADamagedFileIsRenamedAndBegunAnew) {
  WriteFile(std::string(8192, 'x'));
  const auto journal = Open();
  EXPECT_EQ(loaded_.away, Duration::Max());
  const Strings notices = journal->TakeNotices();
  ASSERT_EQ(notices.size(), 1u);
  EXPECT_TRUE(absl::StrContains(notices[0], path() + ".damaged-1")) << notices[0];
  EXPECT_TRUE(journal->Write(Batch(1, Event(1, 1)), now()).ok());
  EXPECT_EQ(OnDisk(), Strings{"3-1 n1:1"});
}

TEST_F(JournalTest, FlippedBitsInventNoEvent) {
  constexpr uint64_t kEvents = 60;
  {
    const auto journal = Open();
    for (uint64_t n = 1; n <= kEvents; ++n) {
      ASSERT_TRUE(journal->Write(Batch(n, Keyed(1 + n % 3, n, "key")), now()).ok());
    }
  }
  const std::string sound = ReadFile();
  Rng rng(1);
  size_t renamed = 0;
  for (int round = 0; round < 500; ++round) {
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
      std::filesystem::remove(entry.path());
    }
    std::string flipped = sound;
    const size_t bit = rng.Below(8 * sound.size());
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
    WriteFile(flipped);
    const auto journal = Open();
    const size_t notices = journal->TakeNotices().size();
    renamed += notices;
    ASSERT_EQ(loaded_.state.entries.size(), notices == 0 ? kEvents : 0) << "bit " << bit;
    for (const JournalEntry& entry : loaded_.state.entries) {
      ASSERT_EQ(entry.event->payload, std::to_string(entry.place.number)) << "bit " << bit;
    }
    ASSERT_TRUE(journal->Write(Batch(kEvents + 1, Event(1, kEvents + 1)), now()).ok());
  }
  EXPECT_GT(renamed, 100u);
}

TEST_F(JournalTest, AFileThatIsDeletedMeanwhileIsToldWithTheRemedy) {
  const auto journal = Open();
  ASSERT_TRUE(journal->Write(Batch(1, Event(1, 1)), now()).ok());
  std::filesystem::remove(path());
  for (int i = 0; i < 2; ++i) {
    const absl::Status status = journal->Write(Batch(2, Event(1, 2)), now());
    EXPECT_EQ(status.message(),
              path() + " was moved or deleted; run `muster restart` to create a new file");
    EXPECT_EQ(journal->Read({}, 10).status(), status);
  }
  EXPECT_FALSE(std::filesystem::exists(path())) << "it would lack most of the state";
  EXPECT_TRUE(Open()->Write(Batch(2, Event(1, 2)), now()).ok());
}

TEST_F(JournalTest, AFolderInItsPlaceIsAnError) {
  std::filesystem::create_directory(path());
  Journal journal(folder_, {});
  const absl::Status status = journal.Load(now()).status();
  EXPECT_TRUE(absl::StrContains(status.message(), path())) << status;
  EXPECT_EQ(journal.Write(Batch(1, Event(1, 1)), now()), status);
}

class UnreadableJournal : public JournalTest {
 protected:
  // The start fails, and then the cause goes away.
  absl::StatusOr<Journal::Contents> LoadLate(const Sequence& start) {
    std::filesystem::rename(path(), path() + ".away");
    std::filesystem::create_directory(path());
    EXPECT_FALSE(journal_.emplace(folder_, JournalLimits()).Load(now()).ok());
    EXPECT_FALSE(journal_->LoadLate(now(), start).ok());
    std::filesystem::remove(path());
    std::filesystem::rename(path() + ".away", path());
    return journal_->LoadLate(now(), start);
  }

  std::optional<Journal> journal_;
};

TEST_F(UnreadableJournal, IsReadLater) {
  ASSERT_TRUE(Open()->Write(Batch(1, Event(1, 1)), now()).ok());
  const absl::StatusOr<Journal::Contents> loaded = LoadLate({3, 1});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->newest, (Sequence{3, 1}));
  EXPECT_TRUE(journal_->Write(Batch(2, Event(1, 2)), now()).ok());
  EXPECT_TRUE(journal_->Sync().ok());
  EXPECT_EQ(Lines(journal_->Read({}, 10)), (Strings{"3-1 n1:1", "3-2 n1:2"}));
}

TEST_F(UnreadableJournal, NeedsARestartIfItsEventsWouldComeBehindNewerOnes) {
  ASSERT_TRUE(Open()->Write(Batch(1, Event(1, 1)), now()).ok());
  const absl::Status status = LoadLate({3, 0}).status();
  EXPECT_EQ(status.message(),
            path() + " could not be read when the agent started; run `muster restart` to read it");
  EXPECT_EQ(journal_->Write(Batch(1, Event(1, 2)), now()), status);
}

TEST_F(UnreadableJournal, IsReadLaterHoweverOldItsValuesAre) {
  JournalBatch batch;
  batch.retained.push_back(Entry(1, Keyed(1, 1, "key")).event);
  ASSERT_TRUE(Open()->Write(batch, now()).ok());
  Pass(Journal::kMemory);
  EXPECT_EQ(LoadLate({4, 0}).value_or(Journal::Contents()).state.retained.size(), 1u);
}

class LargeValueOnDisk : public JournalTest {
 protected:
  using Sizes = std::vector<size_t>;

  JournalBatch Value(uint64_t sender, uint64_t version, size_t bytes) const {
    UserEvent event = Event(sender, version, "x");
    event.payload.resize(bytes);
    event.key = "key" + std::to_string(sender);
    event.version = version;
    JournalBatch batch = Batch(sender * 100 + version, event);
    batch.retained.push_back(batch.entries[0].event);
    return batch;
  }
  // Puts a row as an older version does.
  void PutAsOlder(const std::string& key, const std::string& record) {
    auto database = OpenSqliteDatabase(path(), JournalTables::Schema());
    ASSERT_TRUE(database.ok());
    EXPECT_TRUE(JournalTables(&database->connection, &clock_).Put(key, record).ok());
  }
  Sizes ValuesOnDisk() {
    Open();
    Sizes sizes;
    for (const UserEventRef& value : loaded_.state.retained) sizes.push_back(value->payload.size());
    return sizes;
  }
  void SetUp() override {
    JournalTest::SetUp();
    clock_.Begin(now());
    ASSERT_TRUE(Open()->Write(Value(1, 1, kMiB), now()).ok());
  }

  static constexpr size_t kMiB = UserEvent::kValueBytesMax;
  JournalClock clock_;
};

TEST_F(LargeValueOnDisk, ReplacesSmallOnesAndIsReplaced) {
  uint64_t version = 1;
  for (const size_t bytes : {size_t{5}, kMiB, size_t{0}}) {
    ASSERT_TRUE(Open()->Write(Value(1, ++version, bytes), now()).ok());
    EXPECT_EQ(ValuesOnDisk(), Sizes{bytes});
  }
}

TEST_F(LargeValueOnDisk, FitsIntoTheSmallestHistoryAndPushesOutOnlyItsSender) {
  const auto journal = Open({.bytes_max = kMiB});
  for (const uint64_t version : {1u, 2u, 3u}) {
    ASSERT_TRUE(journal->Write(Value(2, version, kMiB), now()).ok());
  }
  EXPECT_EQ(OnDisk(), (Strings{"3-101 n1:1", "3-203 n2:3"}));
}

TEST_F(LargeValueOnDisk, DoesNotReturnAfterAnOlderVersionHasRemovedIt) {
  UserEvent removal = *Value(1, 2, 1).retained[0];
  removal.payload.clear();
  PutAsOlder("rdeploy key1", Encode(removal, clock_));
  EXPECT_EQ(ValuesOnDisk(), Sizes{0});
  ASSERT_TRUE(Open()->Write({}, now()).ok());
  Pass(Journal::kMemory * 2);
  EXPECT_EQ(ValuesOnDisk(), Sizes{0});
}

TEST_F(LargeValueOnDisk, OutlivesAnOlderVersionForAWeek) {
  Pass(Duration::Seconds(6 * 24 * 3600));
  PutAsOlder("t", clock_.LifeSign(now()));
  EXPECT_EQ(ValuesOnDisk(), Sizes{kMiB});
  Pass(Duration::Seconds(2 * 24 * 3600));
  EXPECT_EQ(ValuesOnDisk(), Sizes{kMiB}) << "downtime does not count";
  PutAsOlder("t", clock_.LifeSign(now()));
  EXPECT_EQ(ValuesOnDisk(), Sizes{}) << "the cluster may have removed it, and forgotten that";
  ASSERT_TRUE(Open()->Write(Value(1, 1, kMiB), now()).ok());
  Pass(Journal::kMemory * 2);
  EXPECT_EQ(ValuesOnDisk(), Sizes{kMiB}) << "no older version has run since";
}

}  // namespace
}  // namespace muster::store
