#include "src/agent/events/cursor_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace muster::agent {

void CursorTable::Restore(store::JournalCursor cursor,
                          const std::vector<store::JournalEntry>& entries) {
  const auto unread =
      std::find_if(entries.begin(), entries.end(), [&cursor](const store::JournalEntry& entry) {
        return entry.place > cursor.after && entry.event && entry.is_shown;
      });
  const std::string name = cursor.name;
  Position& position = positions_[name];
  position.cursor = std::move(cursor);
  if (unread != entries.end()) position.unread_since = unread->event->sent_at;
}

const store::JournalCursor* CursorTable::Find(const std::string& name, TimePoint now) const {
  const auto found = positions_.find(name);
  if (found == positions_.end() || found->second.IsExpired(now)) return nullptr;
  return &found->second.cursor;
}

absl::Status CursorTable::Set(const std::string& name, const Sequence& after, bool has_more,
                              TimePoint now, store::JournalBatch* changes) {
  if (!IsEventName(name)) {
    return absl::InvalidArgumentError(absl::StrCat("cursor name '", name.substr(0, 100),
                                                   "' is not 1 to ", UserEvent::kNameBytesMax,
                                                   " letters, digits, and -._:/"));
  }
  const store::JournalCursor* const known = Find(name, now);
  if (known == nullptr && positions_.size() >= kCursorsMax) {
    absl::erase_if(positions_, [&](const auto& each) {
      if (each.second.IsExpired(now)) changes->ended_cursors.push_back(each.first);
      return each.second.IsExpired(now);
    });
    if (positions_.size() >= kCursorsMax) {
      return absl::ResourceExhaustedError(
          absl::StrCat("there are ", positions_.size(),
                       " cursors already; use one of them, or read without a cursor"));
    }
  }
  const Sequence place = known == nullptr ? after : std::max(after, known->after);
  const bool is_changed = known == nullptr || place != known->after;
  positions_[name] = {{name, place}, has_more ? now : TimePoint::Never()};
  if (is_changed) changes->cursors.push_back({name, place});
  return absl::OkStatus();
}

void CursorTable::OnEvent(TimePoint now) {
  for (auto& [name, position] : positions_) {
    position.unread_since = std::min(position.unread_since, now);
  }
}

}  // namespace muster::agent
