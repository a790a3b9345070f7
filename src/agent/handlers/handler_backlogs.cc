#include "src/agent/handlers/handler_backlogs.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "src/agent/handlers/run_record.h"

namespace muster::agent {
namespace {

// Stored as a cursor's match text to mark a handler whose removal was already reported.
constexpr char kRetiredMatch[] = "removed";

}  // namespace

std::map<std::string, std::string> FindEditedHandlers(const std::vector<HandlerKey>& removed,
                                                      const std::vector<HandlerKey>& added) {
  struct Cursors {
    std::vector<std::string> removed, added;
  };
  std::map<std::string, Cursors> by_match;
  for (const HandlerKey& each : removed) by_match[each.match].removed.push_back(each.cursor);
  for (const HandlerKey& each : added) by_match[each.match].added.push_back(each.cursor);
  std::map<std::string, std::string> edited;
  for (const auto& [match, cursors] : by_match) {
    if (cursors.removed.size() == 1 && cursors.added.size() == 1) {
      edited[cursors.added[0]] = cursors.removed[0];
    }
  }
  return edited;
}

void HandlerBacklogs::CheckCursors(const std::vector<const HandlerSettings*>& handlers,
                                   api::EventHub* hub) {
  std::map<std::string, const HandlerSettings*> configured;
  std::vector<HandlerKey> added, removed;
  for (const HandlerSettings* const each : handlers) {
    if (!each->has_cursor() || !configured.emplace(each->CursorName(), each).second) continue;
    const store::JournalCursor* const cursor = events_.FindCursor(each->CursorName());
    if (cursor == nullptr || cursor->handler_match == kRetiredMatch) {
      added.push_back({each->CursorName(), each->MatchText()});
    }
  }
  for (const api::CursorState& each : events_.cursors()) {
    if (!IsHandlerCursor(each.name) || configured.contains(each.name)) continue;
    const store::JournalCursor* const cursor = events_.FindCursor(each.name);
    if (cursor == nullptr || cursor->handler_match == kRetiredMatch) continue;
    removed.push_back({each.name, cursor->handler_match});
  }
  for (const auto& [to, from] : FindEditedHandlers(removed, added)) {
    if (!Covers(to, from)) CarryOver(from, *configured[to]);
    events_.RemoveCursor(from);
  }
  for (const HandlerKey& each : removed) {
    const store::JournalCursor* const cursor = events_.FindCursor(each.cursor);
    if (cursor == nullptr) continue;
    // Older versions stored no match text, and kept the cursors of long-removed handlers. For such
    // a cursor, only an added handler shows that the config has changed since the last start.
    if (!each.match.empty() || !added.empty()) {
      HandlerSettings handler = HandlerOfMatch(each.match);
      handler.shown_path = each.cursor;
      api::EventReader::Options options{*handler.events, cursor->after, wake_};
      counts_.push_back({std::move(handler),
                         std::make_unique<api::EventReader>(hub, std::move(options)),
                         events_.newest(), 0, /*is_exact=*/!each.match.empty()});
    }
    Retire(each.cursor);
  }
}

bool HandlerBacklogs::Covers(const std::string& to, const std::string& from) const {
  const store::JournalCursor* const own = events_.FindCursor(to);
  const store::JournalCursor* const other = events_.FindCursor(from);
  return own != nullptr && other != nullptr && own->after <= other->after;
}

std::string HandlerBacklogs::CarryOver(const std::string& from, const HandlerSettings& to) {
  if (const store::JournalCursor* const cursor = events_.FindCursor(from)) {
    const Sequence after = cursor->after;
    events_.RemoveCursor(to.CursorName());  // an existing cursor could not be moved back
    // If this fails, so does the next confirmation, which logs the error.
    events_.SetCursor(to.CursorName(), after).IgnoreError();
    events_.SetHandlerMatch(to.CursorName(), to.MatchText());
  }
  constexpr char kNote[] = "the new version takes over the pending events of the previous one";
  LOG(INFO) << HandlerLine("handler.changed", to).Add("detail", kNote).text();
  return absl::StrCat("the handler ", to.shown_path, " has changed; ", kNote);
}

void HandlerBacklogs::Retire(const std::string& cursor) {
  events_.SetHandlerMatch(cursor, kRetiredMatch);
}

std::string HandlerBacklogs::Drop(HandlerSettings removed, std::unique_ptr<api::EventReader> reader,
                                  uint64_t taken) {
  Count count{std::move(removed), std::move(reader), events_.newest(), taken};
  const bool is_complete = Advance(count);
  const std::string warning =
      count.events == 0
          ? ""
          : absl::StrCat("the handler ", count.handler.shown_path,
                         " was removed or replaced, and its pending events are lost (",
                         is_complete ? "" : "at least ", count.events, ")");
  if (is_complete) {
    LogLoss(count);
  } else {
    counts_.push_back(std::move(count));
  }
  return warning;
}

bool HandlerBacklogs::Advance(Count& count) {
  while (const std::optional<api::StreamEvent> event = count.reader->Next()) {
    if (event->place > count.until) return true;
    // Just after a start, the tags of most members are not known yet.
    const wire::Tags* const tags = tags_of_(event->member);
    if (tags != nullptr && event->type != "gap" && !count.handler.tags.Matches(*tags)) continue;
    count.events += std::max<uint64_t>(event->missed, 1);
  }
  return count.reader->is_at_end();
}

void HandlerBacklogs::LogLoss(const Count& count) {
  if (count.events == 0) return;
  stats_.lost += count.events;
  LOG(WARNING)
      << HandlerLine("handler.lost", count.handler)
             .Add("events", count.events)
             .Add("detail",
                  count.is_exact
                      ? "the handler was removed or replaced while these events were pending"
                      : "a handler from an older Muster version was removed or replaced; its match "
                        "is unknown, so up to this many events may have been pending")
             .text();
}

void HandlerBacklogs::Continue() {
  std::erase_if(counts_, [this](Count& count) {
    const bool is_complete = Advance(count);
    if (is_complete) LogLoss(count);
    return is_complete;
  });
}

void HandlerBacklogs::Stop() {
  for (const Count& count : counts_) LogLoss(count);
  counts_.clear();
}

}  // namespace muster::agent
