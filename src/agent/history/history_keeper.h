#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "src/agent/history/history_file.h"
#include "src/api/offer/parts.h"
#include "src/base/time.h"
#include "src/member/common/folder_writer.h"
#include "src/runtime/loop/handle.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// The clocks of the host, in microseconds.
struct Clocks {
  int64_t wall_us = 0;
  int64_t up_us = 0;       // since the host started
  int64_t running_us = 0;  // the same, without the time while the host was suspended

  static Clocks Now();
};

// Notices when this agent did not run: it was frozen, its host was suspended, or it crashed. Also
// notices steps of the wall clock.
class RunWatch {
 public:
  // A pause begins at some time within a planned sleep. So much of that sleep counts as pause.
  static constexpr int64_t kSleepCountedUs = 1'000'000;
  // A shorter pause harms nobody.
  static constexpr int64_t kPauseUs = 2'500'000;
  static constexpr int64_t kStepUs = 2'000'000;

  explicit RunWatch(const Clocks& now) : last_(now) {}

  // The event "self.started". `is_restart`: the agent has replaced its own program.
  static api::SelfEvent Started(const HistoryFile::End& last_run, bool is_restart,
                                const Clocks& now);
  // What has happened since the last call. `due_us`: when the agent had to wake up at the latest,
  // by the clock `running_us`.
  std::vector<api::SelfEvent> Look(const Clocks& now, int64_t due_us);

 private:
  Clocks last_;
};

// Keeps the history of this agent: writes what readers see to disk, and notices when the agent did
// not run. It writes one batch at a time. If the disk fails, events wait in memory. What does not
// fit there is lost, and the history says so.
class HistoryKeeper : public api::History {
 public:
  static constexpr size_t kWaitingBytesMax = size_t{16} * 1024 * 1024;
  // After a crash, the next run knows the end of this one so exactly.
  static constexpr uint64_t kTouchEveryMs = 10'000;
  // A sync follows so long after the first batch that has none.
  static constexpr uint64_t kSyncMs = 1000;
  // Each sync writes a whole block, and in a cluster of this size, events never pause.
  static constexpr size_t kManyMembers = 2000;

  // Reads the end of the file. Blocks, so call it before the loop runs.
  explicit HistoryKeeper(member::FolderWriter* folder,
                         size_t entries_max = HistoryFile::kEntriesMax);

  // `tell` must show an event to readers, and so give it to Add(). The first one is "self.started".
  // `next_deadline`: when other work wakes the loop at the latest. The keeper looks at the clocks
  // when the loop is awake anyway, and takes a missed deadline for a pause.
  void Start(bool is_restart, std::function<void(const api::SelfEvent&)> tell,
             std::function<TimePoint()> next_deadline);

  void SetMembers(size_t count) { sync_ms_ = count < kManyMembers ? kSyncMs : 30 * kSyncMs; }

  void Add(const api::StreamEvent& event) override;
  void Read(api::HistoryQuery query, Done done) override;

 private:
  absl::StatusOr<size_t> Tidy();  // runs in a job
  void TidyAndTell();
  void LookAtClocks();
  void Write();
  void WriteAndSync();
  void EndWrite(const absl::Status& status);
  void TellOfLoss(size_t events, const std::string& why);

  member::FolderWriter& folder_;
  HistoryFile file_;  // only the jobs of the folder use it, after the constructor
  const HistoryFile::End last_run_;
  runtime::Timer touch_;
  runtime::Timer sync_;  // active while a batch is written, but not synced
  runtime::Handle<uv_prepare_t> before_sleep_;
  RunWatch run_watch_;
  std::function<TimePoint()> next_deadline_;
  int64_t due_us_ = 0;
  std::function<void(const api::SelfEvent&)> tell_;
  std::string waiting_;  // lines that are not on disk yet
  std::string writing_;  // the present batch
  uint64_t sync_ms_ = kSyncMs;
  bool is_writing_ = false;
  bool is_appended_ = false;  // the file has the present batch, even if its job has failed later
  bool is_sync_due_ = false;  // with the next batch
  bool is_untidy_ = false;    // Tidy() has failed, so the next touch tries again
  size_t lost_ = 0;           // events that did not fit into waiting_
  absl::Status status_;
};

}  // namespace muster::agent
