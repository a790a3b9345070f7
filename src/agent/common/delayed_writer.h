#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/agent/common/folder_watch.h"
#include "src/agent/common/pool_queue.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Keeps one file of the data folder up to date. The loop never waits for the disk: libuv's thread
// pool writes, one version at a time. A crash leaves a whole version.
class DelayedWriter {
 public:
  // Between two versions of a list, and after an error.
  static constexpr uint64_t kPauseMs = 5000;
  // So long Flush() waits for a disk that hangs.
  static constexpr uint64_t kPatienceMs = 1000;

  // Makes the text. It runs on another thread, so it must own all that it reads.
  using Render = std::function<std::string()>;
  // Runs on the loop, when it is time to write.
  using Snapshot = std::function<Render()>;

  DelayedWriter(uv_loop_t* loop, std::string path, FolderWatch* watch, FolderWatch::File file);
  DelayedWriter(const DelayedWriter&) = delete;
  DelayedWriter& operator=(const DelayedWriter&) = delete;

  const std::string& path() const { return path_; }
  // Replaces the version that waits, but does not delay it.
  void Save(Snapshot snapshot, uint64_t within_ms);
  // A delay for a list about so many members: changes come in bursts, and long lists cost more.
  uint64_t DelayFor(size_t members) const;
  // Writes what waits. `done` runs later, on the loop. clean == false: the disk hangs.
  void Flush(std::function<void(bool clean)> done);
  // Flushes, then closes. After clean == false, neither this nor the loop can be destroyed.
  void Close(std::function<void(bool clean)> done);

 private:
  void Plan();
  void Write();
  void EndWrite(const absl::Status& status);
  void StartTimer(uint64_t delay_ms);

  const std::string path_;
  FolderWatch& watch_;
  const FolderWatch::File file_;
  PoolQueue pool_;
  runtime::Timer timer_;  // for the next save, or for the patience of Flush()
  Snapshot waiting_;      // the newest version, if it is not on disk
  uint64_t due_ms_ = UINT64_MAX;
  uint64_t written_ms_ = 0;
  bool is_writing_ = false;
  std::function<void(bool clean)> flushed_;
};

struct SavedLines {
  std::vector<std::string> lines;  // none if there is no file
  int64_t saved_us = 0;            // wall clock
};
// Waits for the disk.
absl::StatusOr<SavedLines> ReadSavedLines(const std::string& path);

}  // namespace muster::agent
