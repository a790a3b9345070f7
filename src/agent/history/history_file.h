#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/agent/history/history_index.h"
#include "src/api/offer/event_filter.h"
#include "src/api/offer/parts.h"
#include "src/base/time.h"
#include "src/base/user_event.h"

namespace muster::agent {

// Finds the events that a query wants.
class HistorySearch {
 public:
  explicit HistorySearch(api::HistoryQuery query) : query_(std::move(query)) {}

  // Takes the lines of the file: from its end if the query wants the last events, else from its
  // beginning. Skips damaged ones.
  void Take(std::string_view line);
  // More lines of the file cannot change the result.
  bool is_complete() const { return found_.size() >= query_.max; }
  const api::HistoryQuery& query() const { return query_; }
  // Takes the lines that come after the file, and returns the result.
  std::vector<api::StreamEvent> Finish(std::string_view text = {});

 private:
  std::optional<api::StreamEvent> Select(std::string_view line) const;

  const api::HistoryQuery query_;
  std::deque<api::StreamEvent> found_;
};

// The file history.jsonl in the data folder: an event on each line, as the API shows it. All calls
// wait for the disk, so use it off the loop, and on one thread at a time. Reading gives way to
// urgent jobs of that thread.
//
// A crash can leave half a line. It stays in the file until Tidy(), and readers skip it.
class HistoryFile {
 public:
  static constexpr size_t kEntriesMax = 10'000;
  static constexpr Duration kMemory = Duration::Seconds(7 * 24 * 3600);

  explicit HistoryFile(const std::string& folder, size_t entries_max = kEntriesMax)
      : path_(folder + "/history.jsonl"), entries_max_(entries_max) {}

  // The end of the last run.
  struct End {
    std::optional<api::StreamEvent> event;  // the last one
    int64_t touched_us = 0;                 // wall clock of the last Append() or Touch()
    bool is_empty = false;                  // but it exists
  };
  End ReadEnd() const;

  // Adds whole lines. After an error, none of them is in the file.
  absl::Status Append(std::string_view lines);
  // Makes the appended lines safe from a power cut. Does nothing if there are no new ones.
  absl::Status Sync();
  // Notes that the agent runs now.
  absl::Status Touch();

  // Removes damaged lines and returns their number. Removes what is older than kMemory. If there
  // are more than `entries_max` lines, joins go first, and then the old events of services that
  // fill more than half of the file.
  absl::StatusOr<size_t> Tidy(int64_t now_us);
  // Each cut writes the file anew. So a file that was cut in this run gets more room.
  bool is_full() const { return lines_ > entries_max_ * (was_cut_ ? 3 : 1); }

  // Reads only the parts of the file that the search needs.
  absl::Status Read(HistorySearch* search);
  // By all calls of Read().
  uint64_t lines_read() const { return lines_read_; }

 private:
  // Drops the index if the file was replaced or cut, for example by logrotate.
  void CheckIndex(int fd);

  const std::string path_;
  const size_t entries_max_;
  size_t lines_ = 0;    // known after Tidy()
  HistoryIndex index_;  // Read() adds the lines that are new
  uint64_t indexed_inode_ = 0;
  uint64_t lines_read_ = 0;
  bool was_cut_ = false;
  bool is_synced_ = true;
  bool is_name_synced_ = true;  // false: Append() may have created the file
};

}  // namespace muster::agent
