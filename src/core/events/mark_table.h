#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/container/btree_set.h"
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
// bits i. A *dormant* mark counts only for LatestOf(), so no other member hears of it.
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
  void SetDormant(const HostId& subject, bool is_dormant);
  // The first mark behind a subject (HostId::hi); null if there is none.
  const Mark* After(uint64_t half) const;
  // The senders whose last event was sent before that time.
  std::vector<HostId> SilentSince(TimePoint time) const;

  // 0: there are no marks.
  uint32_t digest() const { return marks_.empty() ? 0 : digest_ | 1; }
  Ask Sums() const;
  // The marks of all subjects whose sums differ, from `theirs.after` on. At most kMarksMax.
  std::vector<Mark> Differing(const Ask& theirs,
                              const std::function<bool(const Mark&)>& is_hidden = nullptr) const;

  TreeAsk SumsOf(const Prefix& prefix) const;
  TreeAnswer Compare(const TreeAsk& theirs) const;
  size_t size() const { return marks_.size(); }
  bool empty() const { return marks_.empty(); }
  void Check() const;

 private:
  struct BySubject {
    using is_transparent = void;
    bool operator()(const Mark& a, const Mark& b) const { return a.subject < b.subject; }
    bool operator()(const Mark& a, const HostId& b) const { return a.subject < b; }
    bool operator()(const HostId& a, const Mark& b) const { return a < b.subject; }
  };

  void Count(const Mark& mark, bool is_there);

  absl::btree_set<Mark, BySubject> marks_, dormant_;
  std::array<uint32_t, kSums> sums_ = {};
  uint32_t digest_ = 0;
};

}  // namespace muster::core::events
