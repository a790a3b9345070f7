// The file of user events on a disk that is full or read-only. The test has a mount namespace of
// its own.

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "src/store/journal/journal.h"
#include "tests/store/contract/small_disk.h"
#include "tests/unit/store/journal_place.h"

namespace muster::store {
namespace {

class JournalFaultTest : public fixtures::JournalPlaceTest {
 protected:
  void SetUp() override {
    JournalPlaceTest::SetUp();
    disk_.emplace(folder_, 512);
  }
  void TearDown() override {
    disk_.reset();
    JournalPlaceTest::TearDown();
  }

  // Writes three events, and ends as an agent that is killed, or that stops.
  void LeaveEvents(bool is_killed) {
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      auto journal = std::make_unique<Journal>(folder_, JournalLimits());
      bool ok = journal->Load(now()).ok();
      for (uint64_t n = 1; n <= 3; ++n)
        ok = ok && journal->Write(Batch(n, Event(1, n)), now()).ok();
      if (!is_killed) journal.reset();
      _exit(ok ? 0 : 1);
    }
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    ASSERT_EQ(status, 0);
    EXPECT_EQ(std::filesystem::exists(path() + "-wal"), is_killed);
  }

  // Starts on a disk that takes nothing, and goes on when it does.
  void ExpectReadsFirstAndWritesLater(absl::StatusCode error, const std::function<void()>& repair) {
    Journal journal(folder_, {});
    const absl::StatusOr<Journal::Contents> loaded = journal.Load(now());
    ASSERT_TRUE(loaded.ok()) << loaded.status();
    EXPECT_EQ(loaded->state.entries.size(), 3u);
    EXPECT_EQ(loaded->state.senders.size(), 1u);
    EXPECT_EQ(loaded->away, Duration::Zero());
    absl::Status status;
    for (uint64_t n = 4; n < 200 && status.ok(); ++n) {
      status = journal.Write(Batch(n, Event(1, n, std::string(4096, 'x'))), now());
    }
    EXPECT_EQ(status.code(), error) << status;
    EXPECT_TRUE(absl::StrContains(status.message(), path())) << status;
    const absl::StatusOr<std::vector<JournalEntry>> read = journal.Read({}, 3);
    EXPECT_EQ(Lines(read), (std::vector<std::string>{"3-1 n1:1", "3-2 n1:2", "3-3 n1:3"}));
    repair();
    status = journal.Write(Batch(500, Event(1, 500)), now());
    EXPECT_TRUE(status.ok()) << status;
    EXPECT_EQ(Lines(journal.Read({3, 499}, 10)), std::vector<std::string>{"3-500 n1:500"});
    EXPECT_TRUE(journal.TakeNotices().empty());
  }

  std::optional<contract::SmallDisk> disk_;
};

TEST_F(JournalFaultTest, AFullDisk) {
  for (const bool is_killed : {true, false}) {
    LeaveEvents(is_killed);
    disk_->Fill();
    ExpectReadsFirstAndWritesLater(absl::StatusCode::kResourceExhausted, [this] { disk_->Free(); });
    for (const char* suffix : {"", "-wal", "-shm"}) std::filesystem::remove(path() + suffix);
  }
}

// As after a power cut: nothing syncs the index of the log.
TEST_F(JournalFaultTest, AFullDiskWithALogButWithoutItsIndex) {
  LeaveEvents(true);
  std::filesystem::remove(path() + "-shm");
  disk_->Fill();
  ExpectReadsFirstAndWritesLater(absl::StatusCode::kResourceExhausted, [this] { disk_->Free(); });
}

TEST_F(JournalFaultTest, AnEmptyOrDamagedFileIsBegunAnewWhenThereIsRoom) {
  for (const char* content : {"", "damaged"}) {
    std::ofstream(path()) << content;
    disk_->Fill();
    Journal journal(folder_, {});
    ASSERT_TRUE(journal.Load(now()).ok()) << content;
    EXPECT_EQ(journal.TakeNotices().size(), 1u);
    EXPECT_FALSE(journal.Write(Batch(1, Event(1, 1)), now()).ok());
    disk_->Free();
    EXPECT_TRUE(journal.Write(Batch(1, Event(1, 1)), now()).ok());
  }
}

TEST_F(JournalFaultTest, AReadOnlyDisk) {
  for (const bool is_killed : {true, false}) {
    LeaveEvents(is_killed);
    disk_->SetReadOnly(true);
    ExpectReadsFirstAndWritesLater(absl::StatusCode::kFailedPrecondition,
                                   [this] { disk_->SetReadOnly(false); });
    for (const char* suffix : {"", "-wal", "-shm"}) std::filesystem::remove(path() + suffix);
  }
}

TEST_F(JournalFaultTest, ADiskWithoutRoomForTheFile) {
  disk_->Fill();
  Journal journal(folder_, {});
  ASSERT_TRUE(journal.Load(now()).ok());
  EXPECT_EQ(journal.Write(Batch(1, Event(1, 1)), now()).code(),
            absl::StatusCode::kResourceExhausted);
  disk_->Free();
  EXPECT_TRUE(journal.Write(Batch(1, Event(1, 1)), now()).ok());
}

}  // namespace
}  // namespace muster::store
