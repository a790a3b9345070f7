#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/port.h"

namespace muster::core::events {

// The retained set: the newest event of each name and key. Whatever the order in which events come,
// all members end with the same set. Removals stay in it so that a member that missed them cannot
// bring the key back. Only *old* removals, which are older than a week, are ever evicted.
class Retained {
 public:
  static constexpr size_t kRemovedPerKey = 16;  // so many times keys_max removals are remembered

  struct Limits {
    size_t keys_max;
    size_t bytes_max;
    RetainedWords words;
  };
  explicit Retained(const Limits& limits) : limits_(limits) {}

  // The subject of a key's mark.
  static HostId SubjectOf(std::string_view name, std::string_view key);
  static HostId SubjectOf(const UserEvent& event) { return SubjectOf(event.name, event.key); }
  // kFailedPrecondition, with the limit and the remedy, if the set is full. Only for own events:
  // those of others are always taken, because all members must end with the same set.
  absl::Status CheckRoom(TimePoint now, std::string_view name, std::string_view key,
                         size_t bytes) const;
  // Removals of absent keys may use half of the limit, so that they alone never block new keys.
  bool has_spare_removals() const { return recent_removals() < removals_max() / 2; }
  // True: the event is now the value of its key. False: the set has a newer one, or this very one.
  bool Merge(const UserEventRef& event, bool is_old = false);
  // Null if there is none. It may be a removal.
  UserEventRef Find(const HostId& subject) const;
  void Erase(const HostId& subject);
  std::vector<HostId> subjects() const;
  // The removals that were sent before that time become old.
  void Age(TimePoint before);
  // Evicts old removals, lowest rank first, and returns their subjects. With `keeps_removals`, it
  // stops at the limit, so all members end with the same ones.
  std::vector<HostId> Evict(bool keeps_removals);

  std::vector<UserEventRef> all() const;  // by name and key, without removals
  size_t keys() const { return keys_; }   // without removals
  bool empty() const { return values_.empty(); }
  size_t bytes() const { return bytes_; }
  void AddTo(Stats* stats) const;
  void Check() const;

 private:
  size_t removals_max() const { return kRemovedPerKey * limits_.keys_max; }
  size_t recent_removals() const { return values_.size() - keys_ - old_removals_.size(); }
  void Count(const UserEvent& event, bool is_there);

  Limits limits_;
  absl::btree_map<HostId, UserEventRef> values_;        // by subject, removals too
  std::set<std::pair<Sequence, HostId>> old_removals_;  // rank and subject
  size_t keys_ = 0;
  size_t bytes_ = 0;
};

}  // namespace muster::core::events
