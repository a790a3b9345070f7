#pragma once

#include <map>
#include <optional>
#include <vector>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// For a run that began without its file. The node then acts as a new member, and passes over all
// earlier events. But the readers are not new. This class finds the gaps that they must get.
class UnreadPast {
 public:
  // The places of this run are above `start`.
  explicit UnreadPast(const Sequence& start) : start_(start) {}

  const Sequence& start() const { return start_; }
  bool is_read() const { return is_read_; }

  // The node has passed over the events of `sender` up to `last`. Until Read(), the gap waits.
  std::optional<store::JournalEntry> PassOver(const HostId& sender, const Sequence& last);
  // Takes the content of the file, and returns the gaps until now. `skipped_after`: a reader has
  // begun anew, although its cursor in the file is at this place.
  std::vector<store::JournalEntry> Read(const store::JournalBatch& past,
                                        const std::optional<Sequence>& skipped_after);

 private:
  const Sequence start_;
  bool is_read_ = false;
  std::map<HostId, Sequence> passed_;  // until Read()
  std::map<HostId, Sequence> known_;   // the file or a gap has the events up to here
};

}  // namespace muster::agent
