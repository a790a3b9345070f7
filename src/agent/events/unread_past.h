#pragma once

#include <map>
#include <optional>
#include <vector>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// Reports the events that an agent skips if it cannot read its journal at startup. The node then
// acts as a new member and ignores all earlier events, so existing readers must receive gap
// entries, which mark missed events.
class UnreadPast {
 public:
  // All stream positions of this process are greater than `start`.
  explicit UnreadPast(const Sequence& start) : start_(start) {}

  const Sequence& start() const { return start_; }
  bool is_read() const { return is_read_; }

  // Records that the node skipped the events of `sender` up to `last`, and returns the new gap, if
  // any. Before Read(), the gap is deferred.
  std::optional<store::JournalEntry> PassOver(const HostId& sender, const Sequence& last);
  // Call this with the contents of the journal once it is readable. Returns the gaps that
  // PassOver() deferred. If readers started while their stored cursors were unreadable, pass the
  // earliest of those cursors as `skipped_after`, so that the events after it also become gaps.
  std::vector<store::JournalEntry> Read(const store::JournalBatch& past,
                                        const std::optional<Sequence>& skipped_after);

 private:
  const Sequence start_;
  bool is_read_ = false;
  std::map<HostId, Sequence> passed_;  // each sender's last skipped event, before Read()
  std::map<HostId, Sequence> known_;   // each sender's last event in the journal or in a gap
};

}  // namespace muster::agent
