#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "src/api/offer/event_filter.h"
#include "src/api/offer/parts.h"
#include "src/base/user_event.h"

namespace muster::agent {

// An in-memory index that lets a query skip parts of the history file. The wall clock can jump, so
// the lines are not sorted by time, and each block of lines records its own time range. The caller
// must add every line, in file order.
class HistoryIndex {
 public:
  static constexpr int kBlockLines = 32;

  struct Span {
    // `begin` and `end` are byte offsets in the history file. `end` is exclusive.
    int64_t begin = 0;
    int64_t end = 0;
  };

  // Indexes the next line, which ends at offset `line_end`. `event` is null if the line is damaged.
  void Add(int64_t line_end, const api::StreamEvent* event);
  // Returns the file offset up to which lines have been indexed.
  int64_t end() const { return blocks_.empty() ? 0 : blocks_.back().span.end; }
  // Returns the byte ranges of the history file that may contain events matching `query`, in file
  // order.
  std::vector<Span> Find(const api::HistoryQuery& query) const;

 private:
  struct Block {
    Span span;
    int lines = 0;
    Sequence last_place = {};
    int64_t earliest_us = std::numeric_limits<int64_t>::max();
    int64_t latest_us = std::numeric_limits<int64_t>::min();
  };

  std::vector<Block> blocks_;
};

}  // namespace muster::agent
