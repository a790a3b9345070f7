#include "src/store/journal/pending_file.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "src/store/journal/journal.h"
#include "src/store/journal/journal_shelf.h"
#include "tests/unit/store/journal_place.h"

namespace muster::store {
namespace {

class PendingFileTest : public fixtures::JournalPlaceTest {
 protected:
  using Texts = std::vector<std::string>;
  static constexpr size_t kRoom = 1 << 20;
  static constexpr PendingFile::Link kLink = {0, 1};  // during the first batch

  PendingFile file() const { return PendingFile(folder_); }
  std::string pending_path() const { return path() + PendingFile::kSuffix; }
  Journal::Contents Load() const {
    Journal journal(folder_, {});
    const absl::StatusOr<Journal::Contents> loaded = journal.Load(now());
    EXPECT_TRUE(loaded.ok()) << loaded.status();
    return loaded.value_or(Journal::Contents());
  }
  void WriteToJournal(const JournalBatch& batch, uint64_t stamp = kLink.delayed) const {
    Journal journal(folder_, {});
    ASSERT_TRUE(journal.Load(now()).ok());
    ASSERT_TRUE(journal.Write(batch, now(), {stamp}).ok());
  }
  JournalBatch Value(uint64_t number) const {
    UserEvent event = Keyed(1, number, "key");
    event.version = number;
    JournalBatch batch = Batch(number, event);
    batch.retained = {batch.entries[0].event};
    return batch;
  }
};

TEST_F(PendingFileTest, TheNextStartMovesItsEventsIntoTheJournal) {
  WriteToJournal(Batch(1, Event(1, 1)));
  ASSERT_TRUE(file().Replace(Batch(1, Event(1, 1)), kLink, now()).ok());
  ASSERT_TRUE(file().Append(Value(2), kLink, now(), kRoom).ok());
  Reboot(Duration::Seconds(100));
  const Journal::Contents loaded = Load();
  EXPECT_EQ(Lines(loaded.state.entries), (Texts{"3-1 n1:1", "3-2 n1:2"}));
  EXPECT_EQ(loaded.away, Duration::Seconds(100));
  ASSERT_EQ(loaded.state.senders.size(), 1u);
  EXPECT_EQ(loaded.state.senders[0].last, (Sequence{5, 2}));
  ASSERT_EQ(loaded.state.retained.size(), 1u);
  EXPECT_EQ(monotonic_ - loaded.state.retained[0]->sent_at, Duration::Seconds(100));
  EXPECT_FALSE(std::filesystem::exists(pending_path()));
  EXPECT_EQ(Lines(Load().state.entries), Lines(loaded.state.entries));
}

TEST_F(PendingFileTest, ValuesWithoutAJournalAreLoadedWithTheCorrectDowntime) {
  ASSERT_TRUE(file().Replace(Value(1), kLink, now()).ok());
  Pass(Duration::Seconds(3));
  const Journal::Contents loaded = Load();
  EXPECT_EQ(loaded.state.retained.size(), 1u);
  EXPECT_EQ(loaded.away, Duration::Seconds(3));
}

// An agent of 0.12.0 left this file when it was killed. All later versions must read it.
TEST_F(PendingFileTest, AFileOfFormat6IsRead) {
  std::ofstream(pending_path(), std::ios::binary) << absl::HexStringToBytes(
      "60000000000000006c622d3c051074450a0682fbadd2e00a123508011988acab5d72e3a5c921d4cfaab9d2f9b5fd"
      "2a026e313001380150a9fec8d4d5fa980358a8fec8d4d5fa98036a0566697273741a1f1988acab5d72e3a5c921d4"
      "cfaab9d2f9b5fd3001380158a8fec8d4d5fa980392000000000000003efa0a9fea7dbad00a0683fbadd2e00a1246"
      "08011988acab5d72e3a5c921d4cfaab9d2f9b5fd2a026e313001380240014801508d858bd5d5fa9803588d858bd5"
      "d5fa980360016a06636f6e66696772046461726b7a026f6e1a1f1988acab5d72e3a5c921d4cfaab9d2f9b5fd3001"
      "380158a9fec8d4d5fa98031a1f1988acab5d72e3a5c921d4cfaab9d2f9b5fd30013802588d858bd5d5fa9803");
  const Journal::Contents loaded = Load();
  ASSERT_EQ(loaded.state.retained.size(), 1u);
  EXPECT_EQ(loaded.state.retained[0]->key, "dark");
  EXPECT_EQ(loaded.state.retained[0]->payload, "on");
  EXPECT_EQ(loaded.state.entries.back().event->name, "config");
  EXPECT_EQ(loaded.state.senders.at(0).last, loaded.state.retained[0]->sequence);
}

TEST_F(PendingFileTest, ItIsAppliedOnlyAfterTheBatchThatItFollows) {
  // The journal is deleted, lacks that batch, ends with it, or also has the delayed one.
  for (uint64_t batches = 0; batches <= 3; ++batches) {
    std::filesystem::remove(path());
    for (uint64_t i = 1; i <= batches; ++i) WriteToJournal(Value(i), i);
    ASSERT_TRUE(file().Replace(Value(3), {2, 3}, now()).ok());
    ASSERT_TRUE(file().Append(Value(4), {2, 3}, now(), kRoom).ok());
    const JournalBatch state = Load().state;
    const uint64_t expected = batches < 2 ? batches : 4;
    EXPECT_EQ(state.entries.size(), expected);
    EXPECT_EQ(state.senders.empty() ? 0 : state.senders[0].last.number, expected);
    EXPECT_EQ(state.retained.empty() ? 0 : state.retained[0]->version, expected);
    EXPECT_FALSE(std::filesystem::exists(pending_path()));
  }
}

TEST_F(PendingFileTest, AnUnstampedJournalAcceptsOnlyAFileLinkedToItsCurrentState) {
  WriteToJournal(Value(1), 0);
  const uint64_t earlier = Load().label.stamp;
  WriteToJournal(Value(2), 0);
  const uint64_t current = Load().label.stamp;
  for (const uint64_t previous : {uint64_t{0}, earlier, current}) {
    ASSERT_TRUE(file().Replace(Value(3), {previous, 7}, now()).ok());
    EXPECT_EQ(Load().state.entries.size(), previous == current ? 3u : 2u);
  }
}

TEST_F(PendingFileTest, AFileWithoutALinkContinuesAJournalFromBeforeARollback) {
  WriteToJournal(Value(1));
  ASSERT_TRUE(file().Replace(Value(2), {}, now()).ok());
  EXPECT_EQ(Load().state.entries.size(), 2u);
}

TEST_F(PendingFileTest, AStaleFileChangesNothing) {
  WriteToJournal(Value(2));
  ASSERT_TRUE(file().Replace(Value(1), kLink, now()).ok());
  const Journal::Contents loaded = Load();
  EXPECT_EQ(Lines(loaded.state.entries), Texts{"3-2 n1:2"});
  EXPECT_EQ(loaded.state.senders.at(0).last, (Sequence{5, 2}));
  EXPECT_EQ(loaded.state.retained.at(0)->payload, "2");
}

TEST_F(PendingFileTest, EachTruncationKeepsTheCompleteBatches) {
  ASSERT_TRUE(file().Replace(Value(1), kLink, now()).ok());
  const uintmax_t first = std::filesystem::file_size(pending_path());
  ASSERT_TRUE(file().Append(Value(2), kLink, now(), kRoom).ok());
  for (uintmax_t size = std::filesystem::file_size(pending_path()); size-- > 0;) {
    std::filesystem::resize_file(pending_path(), size);
    EXPECT_EQ(file().Read(0, {}, now())->entries.size(), size >= first ? 1u : 0u) << size;
  }
}

TEST_F(PendingFileTest, AFullFileTakesNoMoreUntilItIsReplaced) {
  ASSERT_TRUE(file().Replace(Value(1), kLink, now()).ok());
  const uintmax_t size = std::filesystem::file_size(pending_path());
  EXPECT_FALSE(file().Append(Value(2), kLink, now(), size).ok());
  EXPECT_TRUE(file().Append(Value(2), kLink, now(), size + 1).ok());
  ASSERT_TRUE(file().Replace(Value(3), kLink, now()).ok());
  EXPECT_EQ(Lines(file().Read(0, {}, now())->entries), Texts{"3-3 n1:3"});
}

TEST_F(PendingFileTest, IsArchivedAndRestoredTogetherWithItsJournal) {
  WriteToJournal(Batch(1, Event(1, 1)));
  ASSERT_TRUE(file().Replace(Value(2), kLink, now()).ok());
  const JournalShelf shelf(folder_);
  ASSERT_TRUE(shelf.SetAside("old").ok());
  EXPECT_EQ(Lines(Load().state.entries), Texts());
  ASSERT_TRUE(shelf.Exchange("new", "old").ok());
  EXPECT_EQ(Lines(Load().state.entries), (Texts{"3-1 n1:1", "3-2 n1:2"}));
}

}  // namespace
}  // namespace muster::store
