#pragma once

#include <uv.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/member/model/findings.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/loop/worker.h"

namespace muster::member {

// Performs the I/O on the data directory on one worker thread, so that a slow or hung disk does not
// block the event loop. Writes of the identity, services and user events have priority: they go
// ahead of other queued jobs, and long jobs yield to them.
//
// It records the result of each file's last write. It logs once when the first file begins to fail,
// and once when all files have recovered.
//
// Call it only on the loop's thread. Everything that a job uses must live until the loop has
// exited.
class FolderWriter {
 public:
  enum File : uint8_t { kIdentity, kEvents, kHistory, kServices, kMembers, kServers, kFiles };
  // How long Flush() waits for each job by default, before it concludes that the disk is hung.
  static constexpr uint64_t kPatienceMs = 1000;

  static constexpr uint64_t kSaveMs = 2000;

  using Job = std::function<absl::Status()>;  // writes a file, on the worker thread
  using Done = std::function<void(const absl::Status& written)>;

  // If `path` is empty, the member has no data directory, and a KeptFile writes nothing.
  FolderWriter(uv_loop_t* loop, std::string path);

  uv_loop_t* loop() const { return loop_; }
  const std::string& path() const { return state_.path; }
  const model::DataFolderState& state() const { return state_; }

  // Runs `write` on the worker thread, and records its result. `done` runs later, on the loop.
  void Write(File file, Job write, Done done);
  // Runs `work`, such as a read, on the worker thread without recording a write result. `done`
  // receives the return value on the event loop.
  template <typename Work, typename Take>
  void Run(Work work, Take done, runtime::Worker::Rank rank = runtime::Worker::kNormal) {
    const auto result = std::make_shared<std::optional<decltype(work())>>();
    worker_.Push([result, work = std::move(work)] { result->emplace(work()); },
                 [this, result, done = std::move(done)] {
                   if (flushed_) WaitForDisk();
                   done(std::move(result->value()));
                 },
                 rank);
  }
  void Run(std::function<void()> work) {
    worker_.Push(std::move(work), [] {});
  }
  // Runs `work` and blocks until it returns, so use it only before the loop runs. After
  // LimitWaits(), it returns nullopt if the disk hangs; `work` then finishes in the background.
  template <typename Work>
  auto Await(Work work) {
    using Result = std::optional<decltype(work())>;
    const auto result = std::make_shared<Result>();
    const bool has_ended = AwaitJob([result, work = std::move(work)] { result->emplace(work()); });
    return has_ended ? std::move(*result) : Result();
  }
  // Makes Await() give up on a job that makes no progress for `patience_ms`.
  void LimitWaits(uint64_t patience_ms) { wait_limit_ms_ = patience_ms; }
  // Records the result of a write that did not go through Write().
  void Note(File file, const absl::Status& written);

  // Writes the pending changes of `file` now. `done` runs later on the event loop, with an error if
  // the write fails or takes longer than kSaveMs.
  void Save(File file, Done done);
  const absl::Status& outcome(File file) const { return outcomes_[file]; }

  // Registers the callback that Flush() and Save() use to start writing the pending changes of
  // `file`.
  void OnFlush(File file, std::function<void()> hurry) { hurry_[file] = std::move(hurry); }
  // Records whether further pieces of `file` must follow. Flush() then calls the file's callback
  // for one piece at a time, so that a long list does not block the event loop.
  void SetUnfinished(File file, bool is_unfinished) { is_unfinished_[file] = is_unfinished; }
  // Writes all pending changes before a restart or shutdown. `flushed` runs later on the loop,
  // unless another Flush() begins first. `clean` is false if a job was blocked for `patience_ms`.
  // The caller must then not wait for the event loop to exit, because the stuck job keeps it
  // running.
  void Flush(std::function<void(bool clean)> flushed, uint64_t patience_ms = kPatienceMs);

 private:
  // A call of Save() that is waiting for its write to finish.
  struct Saver {
    File file;
    uint64_t until_ms;
    Done done;  // null after the callback has run
  };
  static runtime::Worker::Rank RankOf(File file);
  bool AwaitJob(std::function<void()> work);
  void Hurry(const std::shared_ptr<Saver>& saver, int rounds);
  void EndLateSaves();
  void HurryAll(int rounds);
  void FinishRound(int rounds);
  void WaitForDisk();

  uv_loop_t* const loop_;
  runtime::Worker worker_;
  model::DataFolderState state_;
  std::array<absl::Status, kFiles> outcomes_;
  std::array<std::function<void()>, kFiles> hurry_;
  std::array<bool, kFiles> is_unfinished_ = {};
  std::optional<uint64_t> wait_limit_ms_;
  std::shared_ptr<std::atomic<bool>> has_await_ended_;  // for the job that Await() started last
  uint64_t flushes_ = 0;
  std::function<void(bool clean)> flushed_;
  uint64_t patience_ms_ = kPatienceMs;  // the per-job timeout of the last Flush()
  runtime::Timer patience_;
  std::deque<std::shared_ptr<Saver>> savers_;  // the unfinished calls of Save(), oldest first
  runtime::Timer late_saves_{loop_, runtime::Timer::kBackground};
};

// A snapshot file in the data directory. It combines bursts of changes into one write, and retries
// a failed write every kPauseMs. The owner must call Save() after each change, and keep this object
// alive until the loop has exited.
class KeptFile {
 public:
  // The delay before a failed write is retried. DelayFor() also uses it as the minimum interval
  // between two writes.
  static constexpr uint64_t kPauseMs = 5000;

  // `snapshot` runs on the event loop when a write is due, and returns the job that writes the
  // file. The job runs on the worker thread, so it must own all the data that it reads.
  KeptFile(FolderWriter* folder, FolderWriter::File file,
           std::function<FolderWriter::Job()> snapshot);

  // Schedules a snapshot within `within_ms`. It never postpones one that is already scheduled.
  void Save(uint64_t within_ms);
  // Writes a snapshot now, even if nothing has changed.
  void Write(FolderWriter::Done done = nullptr);
  // Returns the delay to pass to Save() for a list of this many members. It is long enough to
  // collect a burst of changes, and grows with the list, because long lists cost more to write.
  uint64_t DelayFor(size_t members) const;

 private:
  static constexpr uint64_t kSaved = UINT64_MAX;
  void Plan();

  FolderWriter& folder_;
  const FolderWriter::File file_;
  const std::function<FolderWriter::Job()> snapshot_;
  runtime::Timer timer_;
  uint64_t due_ms_ = kSaved;  // when the next snapshot is due; kSaved if none is pending
  uint64_t written_ms_ = 0;
  int writes_ = 0;  // the number of writes in progress
};

struct SavedLines {
  std::vector<std::string> lines;  // empty if the file does not exist
  int64_t saved_us = 0;            // the file's modification time, in Unix microseconds
};
// Reads the non-blank lines of a file. It blocks on disk I/O.
absl::StatusOr<SavedLines> ReadSavedLines(const std::string& path);

}  // namespace muster::member
