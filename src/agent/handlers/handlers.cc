#include "src/agent/handlers/handlers.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/base/check.h"
#include "src/base/strings.h"
#include "src/runtime/programs/program_check.h"

namespace muster::agent {
namespace {

constexpr Duration kSlow = Duration::Seconds(30);

}  // namespace

Handlers::Handlers(uv_loop_t* loop, std::vector<HandlerSettings> settings, api::UserEvents* events,
                   TagsOf tags_of, QueryHandlers::TextOf text_of)
    : loop_(loop),
      wake_(loop),
      events_(events),
      tags_of_(std::move(tags_of)),
      queries_(loop, tags_of_, std::move(text_of), &stats_) {
  for (HandlerSettings& each : settings) {
    auto handler = std::make_unique<Handler>();
    if (each.has_cursor()) handler->cursor = each.CursorName();
    handler->settings = std::move(each);
    if (handler->settings.queries) queries_.Add(&handler->settings, &handler->of_queries);
    handlers_.push_back(std::move(handler));
  }
}

Handlers::~Handlers() { MUSTER_CHECK(running_ == 0); }

void Handlers::Start(api::EventHub* hub) {
  for (const auto& handler : handlers_) {
    const std::optional<api::EventFilter>& filter = handler->settings.events;
    if (!filter) continue;
    api::EventReader::Options options;
    options.filter = *filter;
    options.wake = [this] { wake_.Start(0, [this] { Continue(); }); };
    if (!handler->cursor.empty()) {
      const store::JournalCursor* const cursor = events_->FindCursor(handler->cursor);
      options.after = cursor != nullptr ? cursor->after : events_->newest();
      Confirm(*handler, *options.after);
    }
    handler->reader = std::make_unique<api::EventReader>(hub, std::move(options));
  }
  Continue();
}

void Handlers::Stop(std::function<void()> stopped) {
  for (const auto& handler : handlers_) {
    // The reader has passed events that the handler does not want.
    if (handler->reader != nullptr && !handler->process.is_running()) {
      Confirm(*handler, handler->reader->place());
    }
    handler->reader.reset();
    handler->cursor_hold.reset();
    handler->process.Kill();
  }
  wake_.Stop();
  stopped_ = std::move(stopped);
  queries_.Stop([this] { TellIfStopped(); });
}

void Handlers::TellIfStopped() {
  if (stopped_ && running_ == 0 && queries_.is_idle()) std::exchange(stopped_, nullptr)();
}

std::vector<api::Dns::Check> Handlers::Examine() const {
  if (handlers_.empty()) return {};
  std::vector<std::string> faults, remedies;
  std::string notes;
  bool has_failed_run = false;
  for (size_t i = 0; i < handlers_.size(); ++i) {
    const Handler& handler = *handlers_[i];
    const std::string& path = handler.settings.config.run[0];
    const std::string name = absl::StrCat("[[handler]] number ", i + 1);
    if (const auto fault = runtime::FindProgramFault(path)) {
      faults.push_back(absl::StrCat(name, " cannot run: ", fault->fact));
      if (std::ranges::count(remedies, fault->remedy) == 0) remedies.push_back(fault->remedy);
      continue;
    }
    const RunRecord* failed = nullptr;
    for (const RunRecord* const record : {&handler.of_events, &handler.of_queries}) {
      if (!record->problem().empty() && (failed == nullptr || record->IsAbout(path)))
        failed = record;
    }
    if (failed == nullptr) continue;
    if (failed->IsAbout(path)) {
      faults.push_back(
          absl::StrCat("the last run of ", name, " (", path, ") failed: ", failed->problem()));
      has_failed_run = true;
    } else {
      absl::StrAppend(&notes, "; note: ", name, " has not run since its program was changed");
    }
  }
  if (has_failed_run) {
    remedies.emplace_back(
        "read its output in the agent's log ('sudo journalctl -u muster | grep handler.failed'), "
        "and fix it; a successful run, a change to the program, or 'muster restart' clears this "
        "finding");
  }
  if (!faults.empty()) {
    return {{"handlers", absl::StrJoin(faults, "; "), absl::StrJoin(remedies, "; ")}};
  }
  const size_t count = handlers_.size();
  return {
      {"handlers", absl::StrCat(count, count == 1 ? " handler" : " handlers", " can run", notes)}};
}

void Handlers::Continue() {
  size_t without_event = 0;
  while (running_ < kRunningMax && without_event < handlers_.size()) {
    Handler& handler = *handlers_[turn_];
    turn_ = (turn_ + 1) % handlers_.size();
    const bool is_free = handler.reader != nullptr && !handler.process.is_running();
    without_event = is_free && StartNext(handler) ? 0 : without_event + 1;
  }
}

bool Handlers::StartNext(Handler& handler) {
  while (const std::optional<api::StreamEvent> event = handler.reader->Next()) {
    if (!Wants(handler, *event)) continue;
    ++running_;
    handler.process.Start(
        loop_, handler.settings.config.run, runtime::OpenMemoryFile(event->data + "\n"),
        handler.settings.timeout,
        [this, &handler, place = event->place](const runtime::ProgramRun::Result& result) {
          HandleEnd(handler, place, result);
        });
    handler.process.RemindAfter(kSlow, [&handler, place = event->place] {
      LOG(WARNING) << HandlerLine("handler.slow", handler.settings)
                          .Add("id", place.ToString())
                          .Add("detail", "it still runs after 30 s; its next events wait")
                          .text();
    });
    return true;
  }
  handler.is_too_slow = false;
  return false;
}

bool Handlers::Wants(Handler& handler, const api::StreamEvent& event) {
  const std::vector<std::string>& types = handler.settings.config.types;
  const bool is_asked_for =
      types.empty() || std::find(types.begin(), types.end(), event.type) != types.end();
  if (event.type == "reset" || (event.type == "gap" && !is_asked_for)) {
    stats_.lost += std::max<uint64_t>(event.missed, 1);
    if (!std::exchange(handler.is_too_slow, true)) {
      LOG(WARNING) << HandlerLine("handler.lost", handler.settings)
                          .Add("events", event.missed)
                          .Add("detail", event.data)
                          .text();
    }
    return false;
  }
  if (handler.settings.tags.empty() || event.type == "gap") return true;
  const wire::Tags* const tags = tags_of_(event.member);
  return tags != nullptr && handler.settings.MatchesTags(*tags);
}

void Handlers::HandleEnd(Handler& handler, const Sequence& place,
                         const runtime::ProgramRun::Result& result) {
  --running_;
  if (handler.reader == nullptr) return TellIfStopped();  // Stop() has killed it
  ++(result.problem.empty() ? stats_.succeeded : stats_.failed);
  handler.of_events.Note(handler.settings, "id", place.ToString(), result);
  Confirm(handler, place);
  Continue();
}

void Handlers::Confirm(Handler& handler, const Sequence& place) {
  if (handler.cursor.empty()) return;
  const absl::Status moved = events_->SetCursor(handler.cursor, place);
  if (handler.cursor_hold == nullptr) handler.cursor_hold = events_->HoldCursor(handler.cursor);
  if (moved.ok()) return;
  LOG(WARNING) << HandlerLine("handler.cursor", handler.settings)
                      .Add("detail", ToStd(moved.message()))
                      .text();
}

}  // namespace muster::agent
