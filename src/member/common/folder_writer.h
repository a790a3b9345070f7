#pragma once

#include <uv.h>

#include <array>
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

// The one way to the data folder while the agent runs. One thread does all jobs, so the loop never
// waits for the disk, and a disk that hangs holds up nothing else. Writes of the identity, of
// services and of user events are urgent: they wait for no other job that waits, and long jobs give
// way to them.
//
// It knows the last outcome of each file. The log has one line when the first file begins to fail,
// and one when all of them work again.
//
// What a job uses must live until the loop has ended.
class FolderWriter {
 public:
  enum File : uint8_t { kIdentity, kEvents, kHistory, kServices, kMembers, kServers, kFiles };
  // By default, Flush() waits so long for each job.
  static constexpr uint64_t kPatienceMs = 1000;

  static constexpr uint64_t kSaveMs = 2000;

  using Job = std::function<absl::Status()>;  // runs on the thread
  using Done = std::function<void(const absl::Status& written)>;

  // An empty path: there is no folder, and a KeptFile writes nothing.
  FolderWriter(uv_loop_t* loop, std::string path);

  uv_loop_t* loop() const { return loop_; }
  const std::string& path() const { return state_.path; }
  const model::DataFolderState& state() const { return state_; }

  // Runs `write`, and notes its outcome. `done` runs later, on the loop.
  void Write(File file, Job write, Done done);
  // For other jobs, such as reads. `done` gets the result of `work`.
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
  // For the start, before the loop runs: waits for the result of `work`. Unset: the disk hangs, and
  // `work` ends later on the thread. That can happen only after LimitWaits().
  template <typename Work>
  auto Await(Work work) {
    using Result = std::optional<decltype(work())>;
    const auto result = std::make_shared<Result>();
    const bool has_ended = AwaitJob([result, work = std::move(work)] { result->emplace(work()); });
    return has_ended ? std::move(*result) : Result();
  }
  // From now on, Await() gives up on a job that gets no further for so long.
  void LimitWaits(uint64_t patience_ms) { wait_limit_ms_ = patience_ms; }
  // For an outcome that is not that of Write().
  void Note(File file, const absl::Status& written);

  // Writes what waits for this file. `done` runs later, on the loop, at most after kSaveMs.
  void Save(File file, Done done);
  const absl::Status& outcome(File file) const { return outcomes_[file]; }

  // In each Flush() and Save(), `hurry` begins to write what waits for this file.
  void OnFlush(File file, std::function<void()> hurry) { hurry_[file] = std::move(hurry); }
  // Writes all that waits, for a restart or a stop. `flushed` runs later, on the loop, unless
  // another Flush() begins first. clean == false: the disk hangs, so the loop will not end.
  void Flush(std::function<void(bool clean)> flushed, uint64_t patience_ms = kPatienceMs);

 private:
  struct Saver {
    File file;
    uint64_t until_ms;
    Done done;  // null: it has run
  };
  struct Awaited;
  static runtime::Worker::Rank RankOf(File file);
  bool AwaitJob(std::function<void()> work);
  void Hurry(const std::shared_ptr<Saver>& saver, int rounds);
  void EndLateSaves();
  void HurryAll(int rounds);
  void WaitForDisk();

  uv_loop_t* const loop_;
  runtime::Worker worker_;
  model::DataFolderState state_;
  std::array<absl::Status, kFiles> outcomes_;
  std::array<std::function<void()>, kFiles> hurry_;
  std::optional<uint64_t> wait_limit_ms_;
  std::shared_ptr<Awaited> awaited_;  // the last job of Await()
  uint64_t flushes_ = 0;
  std::function<void(bool clean)> flushed_;
  uint64_t patience_ms_ = kPatienceMs;  // of the last Flush()
  runtime::Timer patience_;
  std::deque<std::shared_ptr<Saver>> savers_;  // oldest first
  runtime::Timer late_saves_{loop_, runtime::Timer::kBackground};
};

// Keeps one file of the data folder up to date, a whole version at a time. After an error, it tries
// again every kPauseMs.
class KeptFile {
 public:
  // Between two versions of a list, and after an error.
  static constexpr uint64_t kPauseMs = 5000;

  // `snapshot` runs on the loop, when it is time to write. Its job must own all that it reads.
  KeptFile(FolderWriter* folder, FolderWriter::File file,
           std::function<FolderWriter::Job()> snapshot);

  // There is a new version. It does not delay the version that waits.
  void Save(uint64_t within_ms);
  // Writes a version now, even without a change.
  void Write(FolderWriter::Done done = nullptr);
  // A delay for a list about so many members: changes come in bursts, and long lists cost more.
  uint64_t DelayFor(size_t members) const;

 private:
  static constexpr uint64_t kSaved = UINT64_MAX;
  void Plan();

  FolderWriter& folder_;
  const FolderWriter::File file_;
  const std::function<FolderWriter::Job()> snapshot_;
  runtime::Timer timer_;
  uint64_t due_ms_ = kSaved;  // of the version that waits
  uint64_t written_ms_ = 0;
  int writes_ = 0;  // under way
};

struct SavedLines {
  std::vector<std::string> lines;  // none if there is no file
  int64_t saved_us = 0;            // wall clock
};
// Waits for the disk.
absl::StatusOr<SavedLines> ReadSavedLines(const std::string& path);

}  // namespace muster::member
