#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/core/events/port.h"

namespace muster::core::events {

// The retained set: the newest event of each name and key. Whatever the order in which events come,
// all members end with the same set. Removals stay in it for a week, so that a member that missed
// them cannot bring the key back.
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
  // True: the event is now the value of its key. False: the set has a newer one, or this very one.
  bool Merge(const UserEventRef& event);
  // Null if there is none. It may be a removal.
  UserEventRef Find(const HostId& subject) const;
  void Erase(const HostId& subject);
  std::vector<HostId> subjects() const;
  // Forgets the removals that were sent before that time. Returns their subjects.
  std::vector<HostId> Forget(TimePoint before);

  std::vector<UserEventRef> all() const;  // by name and key, without removals
  size_t keys() const { return keys_; }   // without removals
  bool empty() const { return values_.empty(); }
  size_t bytes() const { return bytes_; }
  void AddTo(Stats* stats) const;
  void Check() const;

 private:
  void Count(const UserEvent& event, bool is_there);

  Limits limits_;
  absl::btree_map<HostId, UserEventRef> values_;  // by subject, removals too
  size_t keys_ = 0;
  size_t bytes_ = 0;
};

}  // namespace muster::core::events
