#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// The positions of readers that come back. A cursor expires when its reader has left events unread
// for a week. If nothing happens, no cursor expires.
class CursorTable {
 public:
  static constexpr size_t kCursorsMax = 1024;
  static constexpr Duration kUnreadMax = Duration::Seconds(7 * 24 * 3600);

  // A cursor of the last run. `entries` are all that is left of the stream.
  void Restore(store::JournalCursor cursor, const std::vector<store::JournalEntry>& entries);

  // Null: unknown or expired. Valid until the next change.
  const store::JournalCursor* Find(const std::string& name, TimePoint now) const;
  // As api::UserEvents::SetCursor. `has_more`: there are events after this place. Adds what must be
  // written to `changes`.
  absl::Status Set(const std::string& name, const Sequence& after, bool has_more, TimePoint now,
                   store::JournalBatch* changes);
  // Readers can see a new event.
  void OnEvent(TimePoint now);

 private:
  struct Position {
    store::JournalCursor cursor;
    TimePoint unread_since = TimePoint::Never();  // never: the reader has seen everything
    bool IsExpired(TimePoint now) const { return now - unread_since > kUnreadMax; }
  };

  absl::btree_map<std::string, Position> positions_;
};

}  // namespace muster::agent
