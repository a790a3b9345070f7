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
  // If saving the attempt counts takes longer than this, handlers start without waiting for the
  // disk.
  static constexpr uint64_t kPatienceMs = 1000;

  struct Record {
    // The stream position of the last event for which the handler was started.
    Sequence place;
    // How often the handler was started for the event at `place`.
    int count = 0;
    // The stream position of the last event that was skipped after too many attempts, if any.
    Sequence given_up;
  };

  // `folder` must outlive this object. If it is null, nothing is written.
  HandlerTries(uv_loop_t* loop, member::FolderWriter* folder) : folder_(folder), patience_(loop) {}

  // Reads the saved attempt counts. Call it once, with the cursor names of all handlers, and before
  // the loop runs, because it blocks.
  std::map<std::string, Record> Load(const std::set<std::string>& cursors);
  void Save(const std::string& cursor, const Record& record);
  // Frees the line of the `tries` file that belongs to the handler with this cursor name, so that
  // another handler can reuse the line.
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
  // The numbers of the lines that this process has written with fdatasync(). Only the first write
  // of each line is synced.
  std::set<size_t> synced_;
  bool is_writing_ = false;
  bool is_late_ = false;
  bool is_failing_ = false;
  std::vector<std::function<void()>> waiting_;
  runtime::Timer patience_;
};

}  // namespace muster::agent
