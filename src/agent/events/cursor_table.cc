#include "src/agent/events/cursor_table.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/agent/common/error_codes.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"

namespace muster::agent {

void CursorTable::Restore(store::JournalCursor cursor, store::JournalBatch* changes) {
  Position& position = positions_[cursor.name];
  position.use->last = std::min(cursor.read_at.value_or(now_()), now_());
  position.saved = std::move(cursor);
  Save(&position, position.saved.after, changes);
}

size_t CursorTable::CountOfPrograms() const {
  size_t count = positions_.size();
  for (const std::string& name : of_handlers_) count -= positions_.count(name);
  return count;
}

TimePoint CursorTable::ReadAt(const Position& position) const {
  return position.use->readers > 0 ? now_() : position.use->last;
}

void CursorTable::Save(Position* position, const Sequence& after,
                       store::JournalBatch* changes) const {
  store::JournalCursor& saved = position->saved;
  const TimePoint read_at = ReadAt(*position);
  if (after == saved.after && saved.read_at && read_at - *saved.read_at < kPrecision) return;
  saved.after = after;
  saved.read_at = read_at;
  changes->cursors.push_back(saved);
}

const store::JournalCursor* CursorTable::Find(const std::string& name) const {
  const auto found = positions_.find(name);
  return found == positions_.end() || IsExpired(found->second) ? nullptr : &found->second.saved;
}

std::vector<api::CursorState> CursorTable::List() const {
  std::vector<api::CursorState> states;
  for (const auto& [name, position] : positions_) {
    if (IsExpired(position)) continue;
    const TimePoint read_at = ReadAt(position);
    states.push_back({name, position.saved.after, position.use->readers, read_at,
                      read_at + kUnusedMax, IsOfHandler(name)});
  }
  return states;
}

absl::Status CursorTable::Set(const std::string& name, const Sequence& after,
                              store::JournalBatch* changes) {
  if (!IsEventName(name)) {
    return Error(
        errors::kBadParameter,
        absl::StrCat("cursor name '", name.substr(0, 100), "' must consist of 1 to ",
                     UserEvent::kNameBytesMax, " letters, digits or the characters -._:/"));
  }
  if (Find(name) == nullptr) {
    if (CountOfPrograms() >= kCursorsMax) Sweep(changes);
    if (CountOfPrograms() >= kCursorsMax && !IsOfHandler(name)) {
      return Error(errors::kTooManyCursors,
                   absl::StrCat("this agent already has ", CountOfPrograms(),
                                " cursors, which is the limit"),
                   "find unused ones with 'muster cursors list', and remove them with 'muster "
                   "cursors remove NAME'");
    }
    positions_[name] = {{name, after}};
  }
  Position& position = positions_[name];
  position.use->last = now_();
  Save(&position, std::max(after, position.saved.after), changes);
  return absl::OkStatus();
}

void CursorTable::SetHandlerMatch(const std::string& name, const std::string& match,
                                  store::JournalBatch* changes) {
  const auto found = positions_.find(name);
  if (found == positions_.end() || found->second.saved.handler_match == match) return;
  found->second.saved.handler_match = match;
  changes->cursors.push_back(found->second.saved);
}

std::shared_ptr<void> CursorTable::Hold(const std::string& name) {
  if (Find(name) == nullptr) return nullptr;
  const std::shared_ptr<Use>& use = positions_[name].use;
  ++use->readers;
  return {use.get(), [use, now = now_](void*) {
            --use->readers;
            use->last = now();
          }};
}

void CursorTable::Remove(const std::string& name, store::JournalBatch* changes) {
  if (positions_.erase(name) == 0) return;
  std::erase_if(changes->cursors, [&name](const auto& cursor) { return cursor.name == name; });
  changes->ended_cursors.push_back(name);
}

void CursorTable::Sweep(store::JournalBatch* changes) {
  std::vector<std::string> expired;
  for (auto& [name, position] : positions_) {
    Save(&position, position.saved.after, changes);
    if (IsExpired(position)) expired.push_back(name);
  }
  for (const std::string& name : expired) Remove(name, changes);
}

}  // namespace muster::agent
