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

// The file `tries` of the data folder: which event each handler has begun last, and how often. It
// is written before the program starts, because that can end the agent at once.
//
// Each handler has one line of a fixed size, which is overwritten in place. So a run costs one
// small write, which also works on a full disk.
class HandlerTries {
 public:
  // After this time, programs start without the disk.
  static constexpr uint64_t kPatienceMs = 1000;

  struct Record {
    Sequence place;     // of the event
    int count = 0;      // runs for it
    Sequence given_up;  // the last event that was given up; unset: none
  };

  // `folder` must outlive this object. Null: nothing is written.
  HandlerTries(uv_loop_t* loop, member::FolderWriter* folder) : folder_(folder), patience_(loop) {}

  // Call it once, with the cursors of all handlers. Blocks, so call it before the loop runs.
  std::map<std::string, Record> Load(const std::set<std::string>& cursors);
  void Save(const std::string& cursor, const Record& record);
  // Its line is free for another handler.
  void Forget(const std::string& cursor) { line_of_.erase(cursor); }
  // `then` runs when all records are written, or the disk fails or hangs; maybe within the call.
  void WhenSaved(std::function<void()> then);

 private:
  std::string path() const { return folder_->path() + "/tries"; }
  size_t LineFor(const std::string& cursor);
  void WriteNext();
  void EndWrite(const absl::Status& written);
  void TellWaiting();

  member::FolderWriter* const folder_;
  std::map<std::string, size_t> line_of_;    // by cursor
  std::map<size_t, std::string> unwritten_;  // by line
  std::set<size_t> synced_;                  // lines, in this run
  bool is_writing_ = false;
  bool is_late_ = false;
  bool is_failing_ = false;
  std::vector<std::function<void()>> waiting_;
  runtime::Timer patience_;
};

}  // namespace muster::agent
