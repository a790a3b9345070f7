#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "src/agent/common/folder_watch.h"
#include "src/agent/common/pool_queue.h"
#include "src/agent/history/history_file.h"
#include "src/agent/history/run_watch.h"
#include "src/api/offer/parts.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Keeps the history of this agent: writes what readers see to disk, and notices when the agent did
// not run. The loop never waits for the disk: libuv's thread pool writes one batch at a time. If
// the disk fails, events wait in memory. What does not fit there is lost, and the history says so.
class HistoryKeeper : public api::History {
 public:
  static constexpr size_t kWaitingBytesMax = size_t{16} * 1024 * 1024;
  // After a crash, the next run knows the end of this one so exactly.
  static constexpr uint64_t kTouchEveryMs = 10'000;
  static constexpr uint64_t kFlushMs = 200;
  static constexpr uint64_t kCloseMs = 1000;

  struct Options {
    uv_loop_t* loop = nullptr;
    std::string folder;
    FolderWatch* watch = nullptr;  // must outlive the keeper
  };
  // Reads the end of the file. Blocks, so call it before the loop runs.
  explicit HistoryKeeper(const Options& options);
  HistoryKeeper(const HistoryKeeper&) = delete;
  HistoryKeeper& operator=(const HistoryKeeper&) = delete;

  // `tell` must show an event to readers, and so give it to Add(). The first one is "self.started".
  void Start(bool is_restart, std::function<void(const api::SelfEvent&)> tell);

  void Add(const api::StreamEvent& event) override;
  void Read(api::HistoryQuery query, Done done) override;

  // Writes all that waits now, for a restart. `flushed` runs later, on the loop: after kFlushMs at
  // most, if the disk hangs.
  void Flush(std::function<void()> flushed);
  // Writes the rest. `closed` runs later, on the loop, after kCloseMs at most. clean == false means
  // that the disk still hangs: then neither the keeper nor the loop can be destroyed.
  void Close(std::function<void(bool clean)> closed);

 private:
  absl::StatusOr<size_t> Tidy();  // runs on the pool
  void Tick();
  void Write();
  void EndWrite(const absl::Status& status);
  void TellOfLoss(size_t events, const std::string& why);
  // `done` gets false if the disk needs longer.
  void Drain(uint64_t limit_ms, std::function<void(bool clean)> done);

  FolderWatch& watch_;
  HistoryFile file_;  // only the pool uses it, after the constructor
  const HistoryFile::End last_run_;
  PoolQueue pool_;
  runtime::Timer tick_;
  runtime::Timer limit_;  // of Drain()
  RunWatch run_watch_;
  std::function<void(const api::SelfEvent&)> tell_;
  std::string waiting_;  // lines that are not on disk yet
  std::string writing_;  // the present batch
  bool is_writing_ = false;
  size_t lost_ = 0;  // events that did not fit into waiting_
  absl::Status status_;
  uint64_t touched_ms_ = 0;
};

}  // namespace muster::agent
