#pragma once

#include <map>
#include <optional>
#include <vector>

#include "src/base/ids.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// Reports the events that an agent skips if it cannot read its event journal at startup. The agent
// then acts as a new member and ignores all earlier events, so subscribers must receive gaps:
// stream entries that name a range of missed events. The caller must add the gaps that PassOver()
// and Read() return to the event stream.
class UnreadPast {
 public:
  // `start` is the position in the event stream at which this process began. Every entry that this
  // process adds has a greater position.
  explicit UnreadPast(const Sequence& start) : start_(start) {}

  const Sequence& start() const { return start_; }
  bool is_read() const { return is_read_; }

  // Records that the agent skipped the events of `sender` up to `last`. Returns a gap entry for the
  // events that are neither in the journal nor reported as missed yet, if any. While the journal is
  // unread, it returns nullopt, and Read() returns the gap later.
  std::optional<store::JournalEntry> PassOver(const HostId& sender, const Sequence& last);
  // Call this with the contents of the journal once it is readable. Returns the gaps that
  // PassOver() deferred. If readers started while their stored cursors were unreadable, pass the
  // earliest of those cursors as `skipped_after`, so that the events after it also become gaps.
  std::vector<store::JournalEntry> Read(const store::JournalBatch& past,
                                        const std::optional<Sequence>& skipped_after);

 private:
  const Sequence start_;
  bool is_read_ = false;
  // Each sender's last event that was skipped while the journal was still unreadable.
  std::map<HostId, Sequence> passed_;
  // Each sender's last event that is in the journal or was already reported as missed.
  std::map<HostId, Sequence> known_;
};

}  // namespace muster::agent
