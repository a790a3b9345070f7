#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/base/user_event.h"
#include "src/member/common/folder_writer.h"
#include "src/runtime/loop/timer.h"

namespace muster::agent {

// Persists each handler's last event and its number of attempts in the file `tries`, so that a
// handler that kills the agent is not retried forever. The caller must wait for WhenSaved() before
// it starts the handler. Each handler has one fixed-size line, which is overwritten in place, so an
// attempt costs one small write that also works on a full disk.
class HandlerTries {
 public:
  // If a write takes longer than this, handlers start without waiting for it.
  static constexpr uint64_t kPatienceMs = 1000;

  struct Record {
    Sequence place;     // the event's position in the stream
    int count = 0;      // the number of attempts for that event
    Sequence given_up;  // the last event that was abandoned, if any
  };

  // `folder` must outlive this object. If it is null, nothing is written.
  HandlerTries(uv_loop_t* loop, member::FolderWriter* folder) : folder_(folder), patience_(loop) {}

  // Reads the saved attempt counts. Call it once, with the cursor names of all handlers, and before
  // the loop runs, because it blocks.
  std::map<std::string, Record> Load(const std::set<std::string>& cursors);
  void Save(const std::string& cursor, const Record& record);
  // Frees this handler's line in the file for reuse.
  void Forget(const std::string& cursor) { line_of_.erase(cursor); }
  // Runs `then`, possibly synchronously, once all records are written or the disk fails or hangs.
  void WhenSaved(std::function<void()> then);

 private:
  std::string path() const { return folder_->path() + "/tries"; }
  size_t LineFor(const std::string& cursor);
  void WriteNext();
  void EndWrite(const absl::Status& written);
  void RunSavedCallbacks();

  member::FolderWriter* const folder_;
  std::map<std::string, size_t> line_of_;    // the line in the file for each cursor name
  std::map<size_t, std::string> unwritten_;  // the text still to be written, by line number
  std::set<size_t> synced_;                  // the lines that this process has synced at least once
  bool is_writing_ = false;
  bool is_late_ = false;
  bool is_failing_ = false;
  std::vector<std::function<void()>> waiting_;
  runtime::Timer patience_;
};

}  // namespace muster::agent
