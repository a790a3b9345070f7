#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "src/api/offer/parts.h"
#include "src/base/time.h"
#include "src/base/user_event.h"
#include "src/store/journal/journal_entry.h"

namespace muster::agent {

// The positions of readers that come back. A cursor expires after kUnusedMax without a reader.
// Methods add what must be written to `changes`.
class CursorTable {
 public:
  static constexpr size_t kCursorsMax = api::UserEvents::kCursorsMax;
  static constexpr Duration kUnusedMax = Duration::Seconds(30 * 24 * 3600);
  // A smaller change of the time of the last reader is not worth a write.
  static constexpr Duration kPrecision = Duration::Seconds(60);

  // `now` must work as long as a result of Hold() lives.
  explicit CursorTable(std::function<TimePoint()> now) : now_(std::move(now)) {}

  // This one does not count for the limit, so no program can take its place.
  void ReserveForHandler(const std::string& name) { of_handlers_.insert(name); }
  void EndReservations() { of_handlers_.clear(); }
  bool IsOfHandler(const std::string& name) const { return of_handlers_.contains(name); }
  // A cursor of the last run.
  void Restore(store::JournalCursor cursor, store::JournalBatch* changes);

  // As the methods for cursors in api::UserEvents.
  const store::JournalCursor* Find(const std::string& name) const;
  std::vector<api::CursorState> List() const;
  absl::Status Set(const std::string& name, const Sequence& after, store::JournalBatch* changes);
  void SetHandlerMatch(const std::string& name, const std::string& match,
                       store::JournalBatch* changes);
  std::shared_ptr<void> Hold(const std::string& name);
  void Remove(const std::string& name, store::JournalBatch* changes);

  // Removes expired cursors, and saves when the others last had a reader.
  void Sweep(store::JournalBatch* changes);

 private:
  // Readers share it, because they can outlive the table.
  struct Use {
    size_t readers = 0;
    TimePoint last;
  };
  struct Position {
    store::JournalCursor saved;
    std::shared_ptr<Use> use = std::make_shared<Use>();
  };

  size_t CountOfPrograms() const;
  TimePoint ReadAt(const Position& position) const;
  bool IsExpired(const Position& position) const { return now_() - ReadAt(position) > kUnusedMax; }
  void Save(Position* position, const Sequence& after, store::JournalBatch* changes) const;

  const std::function<TimePoint()> now_;
  absl::btree_map<std::string, Position> positions_;
  std::set<std::string> of_handlers_;
};

}  // namespace muster::agent
