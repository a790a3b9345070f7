#include "src/agent/history/history_index.h"

#include <algorithm>

namespace muster::agent {

void HistoryIndex::Add(int64_t line_end, const api::StreamEvent* event) {
  if (blocks_.empty() || blocks_.back().lines == kBlockLines) blocks_.push_back({{end(), end()}});
  Block& block = blocks_.back();
  block.span.end = line_end;
  ++block.lines;
  if (event == nullptr) return;
  block.last_place = std::max(block.last_place, event->place);
  block.earliest_us = std::min(block.earliest_us, event->time_us);
  block.latest_us = std::max(block.latest_us, event->time_us);
}

std::vector<HistoryIndex::Span> HistoryIndex::Find(const api::HistoryQuery& query) const {
  std::vector<Span> spans;
  for (const Block& block : blocks_) {
    if (block.last_place > query.after && block.latest_us >= query.since_us &&
        block.earliest_us <= query.until_us) {
      spans.push_back(block.span);
    }
  }
  return spans;
}

}  // namespace muster::agent
