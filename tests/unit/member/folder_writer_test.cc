#include "src/member/common/folder_writer.h"

#include <gtest/gtest.h>

#include <ctime>
#include <future>
#include <optional>
#include <string>

#include "src/base/time.h"
#include "tests/testing/timing.h"
#include "tests/unit/member/test_host.h"
#include "tests/unit/runtime/loop.h"

namespace muster::member {
namespace {

class FolderWriterTest : public testing::Test {
 protected:
  runtime::Loop loop_;
  FolderWriter folder_{loop_.get(), "/data"};
  char version_ = 'a';
  std::string written_;
  absl::Status disk_;
  KeptFile file_{&folder_, FolderWriter::kServices, [this] {
                   return [this, version = version_, disk = disk_] {
                     if (disk.ok()) written_ += version;
                     return disk;
                   };
                 }};
};

TEST_F(FolderWriterTest, FailsWhileAnyFileFails) {
  EXPECT_EQ(folder_.state().path, "/data");
  folder_.Note(FolderWriter::kEvents, absl::UnavailableError("events"));
  const TimePoint since = folder_.state().since;
  EXPECT_GT(since, TimePoint());
  folder_.Note(FolderWriter::kIdentity, absl::UnavailableError("identity"));
  EXPECT_EQ(folder_.state().error.Line(), "identity");
  folder_.Note(FolderWriter::kIdentity, absl::OkStatus());
  EXPECT_EQ(folder_.state().error.Line(), "events");
  EXPECT_EQ(folder_.state().since, since);
  folder_.Note(FolderWriter::kEvents, absl::OkStatus());
  EXPECT_EQ(folder_.state().error.Line(), "");
}

TEST_F(FolderWriterTest, AHungDiskBlocksNeitherTheThreadPoolNorShutdown) {
  std::promise<void> disk;
  const auto hang = [answer = disk.get_future().share()] {
    answer.wait();
    return absl::OkStatus();
  };
  int open = FolderWriter::kFiles;  // more than the pool has threads
  for (uint8_t file = 0; file < FolderWriter::kFiles; ++file) {
    folder_.Write(FolderWriter::File{file}, hang, [&](const absl::Status&) { --open; });
  }
  uv_work_t job{};
  uv_queue_work(
      loop_.get(), &job, [](uv_work_t*) {}, [](uv_work_t* ended, int) { ended->data = ended; });
  EXPECT_TRUE(loop_.RunUntil([&] { return job.data != nullptr; }));
  EXPECT_FALSE(Flush(loop_, folder_, FolderWriter::kPatienceMs));
  EXPECT_EQ(open, FolderWriter::kFiles);
  disk.set_value();
  EXPECT_TRUE(Flush(loop_, folder_));
  EXPECT_EQ(open, 0);
}

// A job that gets less than 5 % of a core cannot be told from one that waits for the disk.
TIMING_TEST_F(FolderWriterTest, AFlushDoesNotMistakeALongComputationForAHungDisk,
              CpuStall(Duration::Millis(500))) {
  constexpr clock_t kWork = CLOCKS_PER_SEC * 3 / 2;  // longer than the timeout
  folder_.Run([] {
    for (const clock_t start = clock(); clock() - start < kWork;) continue;
  });
  EXPECT_TRUE(Flush(loop_, folder_, FolderWriter::kPatienceMs));
  EXPECT_TRUE(Flush(loop_, folder_));  // After a stall, the job must end before the next attempt.
}

TEST_F(FolderWriterTest, AwaitTimesOutOnHungJobsWhichLaterFinishInOrder) {
  EXPECT_EQ(folder_.Await([] { return 1; }), 1);
  folder_.LimitWaits(runtime::Loop::kLimitMs);
  EXPECT_EQ(folder_.Await([] { return 2; }), 2);
  folder_.LimitWaits(10);
  std::promise<void> disk;
  const auto hang = [this, answer = disk.get_future().share()] {
    answer.wait();
    return written_ += 'a';
  };
  EXPECT_EQ(folder_.Await(hang), std::nullopt);
  EXPECT_EQ(folder_.Await([this] { return written_ += 'b'; }), std::nullopt);
  disk.set_value();
  EXPECT_TRUE(Flush(loop_, folder_));
  EXPECT_EQ(written_, "ab");
}

TEST_F(FolderWriterTest, AnUrgentVersionIsWrittenAtOnceAndTheLastOneByAFlush) {
  for (const uint64_t within_ms : {KeptFile::kPauseMs, uint64_t{0}, uint64_t{0}}) {
    file_.Save(within_ms);
    ++version_;
  }
  file_.Save(KeptFile::kPauseMs);
  EXPECT_TRUE(Flush(loop_, folder_));
  EXPECT_EQ(written_, "bd");
}

TEST_F(FolderWriterTest, AFailedWriteDoesNotDelayAFlushAndIsRetried) {
  disk_ = absl::UnavailableError("full");
  file_.Save(0);
  EXPECT_TRUE(Flush(loop_, folder_));
  EXPECT_EQ(folder_.state().error.Line(), "full");
  EXPECT_EQ(uv_loop_alive(loop_.get()), 0) << "the agent can end";
  disk_ = absl::OkStatus();
  EXPECT_TRUE(Flush(loop_, folder_));
  EXPECT_EQ(folder_.state().error.Line(), "");
  EXPECT_EQ(written_, "a");
}

TEST_F(FolderWriterTest, AFlushReturnsToTheLoopBetweenThePiecesOfALongList) {
  constexpr int kPieces = 20;
  int taken = 0;
  int written = 0;
  KeptFile list{&folder_, FolderWriter::kMembers, [&]() -> FolderWriter::Job {
                  if (++taken < kPieces) list.Save(0);
                  return [&] {
                    ++written;
                    return absl::OkStatus();
                  };
                }};
  list.Save(KeptFile::kPauseMs);
  std::optional<int> written_at_end;
  folder_.Flush([&](bool) { written_at_end = written; }, runtime::Loop::kLimitMs);
  EXPECT_EQ(taken, 1);
  EXPECT_TRUE(loop_.RunUntil([&] { return written_at_end.has_value(); }));
  EXPECT_EQ(written_at_end, kPieces);
}

TEST_F(FolderWriterTest, AFlushWaitsForTheJobThatFollowsItsLastWrite) {
  int open = 0;
  const auto close = [&](const absl::Status&) {
    folder_.Run([] { return 0; }, [&](int) { --open; });
  };
  folder_.OnFlush(FolderWriter::kEvents, [&] {
    ++open;
    folder_.Write(FolderWriter::kEvents, absl::OkStatus, close);
  });
  std::optional<int> open_at_end;
  folder_.Flush([&](bool) { open_at_end = open; }, runtime::Loop::kLimitMs);
  EXPECT_TRUE(loop_.RunUntil([&] { return open_at_end && open == 0; }));
  EXPECT_EQ(open_at_end, 0);
}

}  // namespace
}  // namespace muster::member
