#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/container/btree_map.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/messages.h"

namespace muster::core::events {

// The newest event that this member has had of each sender, and the version of each retained key.
// Two members with equal digests have had the same events, and have the same retained set.
//
// The digest is the sum of a hash of each mark, so one change costs one addition. To find out which
// marks differ, members compare sums: sum i is that of the subjects whose ids begin with the six
// bits i.
class MarkTable {
 public:
  // Null if there is none. Valid until the next change.
  const Mark* Find(const HostId& subject) const;
  // The same for a sender, by the first half of its id.
  const Mark* FindSender(uint64_t half) const;
  // Unset if there is no mark.
  Sequence LatestOf(const HostId& subject) const;
  // Replaces the mark of this subject.
  void Set(const Mark& mark);
  void Erase(const HostId& subject);
  // The senders whose last event was sent before that time.
  std::vector<HostId> SilentSince(TimePoint time) const;

  // 0: there are no marks.
  uint32_t digest() const { return marks_.empty() ? 0 : digest_ | 1; }
  Ask Sums() const;
  // The marks of all subjects whose sums differ, from `theirs.after` on. At most kMarksMax.
  std::vector<Mark> Differing(const Ask& theirs,
                              const std::function<bool(const Mark&)>& is_hidden = nullptr) const;

  bool empty() const { return marks_.empty(); }
  void Check() const;

 private:
  absl::btree_map<HostId, Mark> marks_;  // by subject
  uint32_t digest_ = 0;
};

}  // namespace muster::core::events
