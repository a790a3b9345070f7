#include "src/agent/handlers/handlers.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/schema/json.h"
#include "src/api/schema/schema.h"
#include "src/base/check.h"
#include "src/base/secret_text.h"
#include "src/base/strings.h"

namespace muster::agent {
namespace {

constexpr Duration kSlow = Duration::Seconds(30);
constexpr uint64_t kProgramFilesPatienceMs = 3000;
// After a program could not start. Each further pause is twice as long.
constexpr uint64_t kStartPauseMinMs = 100;
constexpr uint64_t kStartPauseMaxMs = 5000;

bool NamesType(const HandlerSettings& settings, const std::string& type) {
  const std::vector<std::string>& types = settings.config.types;
  return types.empty() || std::find(types.begin(), types.end(), type) != types.end();
}

int TriesOf(const HandlerTries::Record& tries, const api::StreamEvent& event) {
  return tries.place == event.place ? tries.count : 0;
}

// The gap that names just this user event.
api::StreamEvent GapOfEvent(const api::StreamEvent& event) {
  const auto lost =
      api::ReadAnswer<api::UserEventAnswer>(event.data).value_or(api::UserEventAnswer());
  api::UserEventAnswer gap;
  gap.id = lost.id;
  gap.time = lost.time;
  gap.type = "gap";
  gap.from = lost.from;
  gap.first = gap.last = lost.sequence;
  return {event.place, "gap", api::DumpJson(api::ToJson(std::move(gap)))};
}

}  // namespace

Handlers::Handlers(uv_loop_t* loop, std::vector<HandlerSettings> settings, api::UserEvents* events,
                   TagsOf tags_of, QueryHandlers::TextOf text_of, member::FolderWriter* folder)
    : loop_(loop),
      wake_(loop),
      events_(events),
      folder_(folder),
      tags_of_(std::move(tags_of)),
      disk_(loop, kProgramFilesPatienceMs),
      tries_(loop, folder),
      queries_(loop, tags_of_, std::move(text_of), &stats_),
      backlogs_(events, &stats_, tags_of_, [this] { WakeSoon(); }) {
  ChooseShownPaths(&settings);
  Configure(std::move(settings));
  std::set<std::string> cursors;
  for (const auto& handler : handlers_) cursors.insert(handler->cursor);
  cursors.erase("");
  std::map<std::string, HandlerTries::Record> records = tries_.Load(cursors);
  for (const auto& handler : handlers_) {
    // A later place is from a former identity.
    const HandlerTries::Record& record = records[handler->cursor];
    if (record.place <= events_->newest()) handler->tries = record;
  }
}

Handlers::~Handlers() { MUSTER_CHECK(running_ == 0); }

void Handlers::ChooseShownPaths(std::vector<HandlerSettings>* settings) {
  for (HandlerSettings& each : *settings) {
    // What is no program may be a whole command line.
    const std::string& path = each.config.run[0];
    each.shown_path = WithoutSecrets(path);
    if (each.shown_path != path && !ProgramFile::At(path).fault) each.shown_path = path;
  }
}

BacklogReport Handlers::Configure(std::vector<HandlerSettings> settings) {
  std::set<std::string> names;
  for (const HandlerSettings& each : settings) names.insert(each.CursorName());
  std::set<std::string> covered = names;  // cursors whose events another handler still gets
  std::multimap<std::string, std::unique_ptr<Handler>> old;
  std::vector<HandlerKey> removed, added;
  for (auto& handler : std::exchange(handlers_, {})) {
    const HandlerSettings& each = handler->settings;
    const std::string name = each.CursorName();
    if (each.events && !names.contains(name)) removed.push_back({name, each.MatchText()});
    old.emplace(name, std::move(handler));
  }
  for (const HandlerSettings& each : settings) {
    if (!old.contains(each.CursorName())) added.push_back({each.CursorName(), each.MatchText()});
  }
  std::map<std::string, std::string> edited = FindEditedHandlers(removed, added);
  std::erase_if(edited, [&](const auto& pair) {
    return backlogs_.Covers(pair.first, pair.second) && covered.insert(pair.second).second;
  });
  ++configurations_;
  turn_ = 0;
  queries_.RemoveAll();
  BacklogReport report;
  for (HandlerSettings& each : settings) {
    const auto former = edited.find(each.CursorName());
    const auto same = old.extract(former != edited.end() ? former->second : each.CursorName());
    Handler& handler = *handlers_.emplace_back(same ? std::move(same.mapped())
                                                    : std::make_unique<Handler>(loop_, &disk_));
    if (former != edited.end()) report.notes.push_back(CarryOver(handler, each));
    if (each.has_cursor()) handler.cursor = each.CursorName();
    handler.settings = std::move(each);
    if (handler.settings.queries) queries_.Add(&handler.settings, &handler.of_queries);
    if (!same && hub_ != nullptr) OpenReader(handler);
  }
  for (auto& [name, handler] : old) {
    std::string warning = Remove(*handler, covered.contains(name));
    if (!warning.empty()) report.warnings.push_back(std::move(warning));
    removed_.push_back(std::move(handler));
  }
  std::erase_if(removed_, [this](const auto& each) {
    return !each->is_busy && !queries_.HasJobOf(&each->settings);
  });
  if (hub_ != nullptr) Continue();
  return report;
}

std::string Handlers::CarryOver(Handler& handler, const HandlerSettings& settings) {
  TakeBackTry(handler);
  tries_.Forget(handler.cursor);
  handler.tries = {};
  handler.pause.Stop();
  handler.pause_ms = 0;
  handler.of_events.Clear();
  handler.of_queries.Clear();
  std::string note = backlogs_.CarryOver(handler.cursor, settings);
  if (handler.cursor.empty()) return note;
  events_->RemoveCursor(handler.cursor);
  handler.cursor_hold = events_->HoldCursor(settings.CursorName());
  return note;
}

std::string Handlers::Remove(Handler& handler, bool is_covered) {
  TakeBackTry(handler);
  tries_.Forget(handler.cursor);
  const bool is_running = handler.event && handler.process.is_running();
  const uint64_t taken = handler.event && !is_running ? 1 : 0;
  if (is_running) Confirm(handler, handler.event->place);
  std::unique_ptr<api::EventReader> reader = CloseReader(handler);
  if (reader == nullptr) return "";
  if (!events_->IsOfHandler(handler.cursor)) backlogs_.Retire(handler.cursor);
  if (is_covered) return "";
  return backlogs_.Drop(handler.settings, std::move(reader), taken);
}

void Handlers::Start(api::EventHub* hub) {
  hub_ = hub;
  std::vector<const HandlerSettings*> settings;
  for (const auto& handler : handlers_) settings.push_back(&handler->settings);
  backlogs_.CheckCursors(settings, hub);
  for (const auto& handler : handlers_) OpenReader(*handler);
  Continue();
}

void Handlers::WakeSoon() {
  wake_.Start(0, [this] { Continue(); });
}

void Handlers::OpenReader(Handler& handler) {
  const std::optional<api::EventFilter>& filter = handler.settings.events;
  if (!filter) return;
  api::EventReader::Options options;
  options.filter = *filter;
  options.wake = [this] { WakeSoon(); };
  if (!handler.cursor.empty()) {
    const store::JournalCursor* const cursor = events_->FindCursor(handler.cursor);
    options.after = cursor != nullptr ? cursor->after : events_->newest();
    // The cursor is written later than the try, so it can lack events that were handled before.
    if (const Sequence& begun = handler.tries.place; begun.is_set()) {
      options.after = std::max(*options.after, {begun.epoch, begun.number - 1});
    }
    Confirm(handler, *options.after);
    events_->SetHandlerMatch(handler.cursor, handler.settings.MatchText());
  }
  handler.asked = Asked::kNo;
  handler.reader = std::make_unique<api::EventReader>(hub_, std::move(options));
}

std::unique_ptr<api::EventReader> Handlers::CloseReader(Handler& handler) {
  // The reader has passed events that the handler does not want.
  if (handler.reader != nullptr && !handler.event) Confirm(handler, handler.reader->place());
  handler.is_counted = false;
  handler.event.reset();
  handler.pause.Stop();
  handler.cursor_hold.reset();
  return std::move(handler.reader);
}

void Handlers::Stop(std::function<void()> stopped) {
  ConfirmRequests("handler.stop");
  const bool is_of_operator =
      std::ranges::none_of(handlers_, [](const auto& each) { return each->asked != Asked::kNo; });
  for (const auto& handler : handlers_) {
    if (handler->asked == Asked::kNo) TakeBackTry(*handler);
    if (handler->reader != nullptr && is_of_operator && handler->tries.given_up.is_set()) {
      handler->tries.given_up = Sequence();
      tries_.Save(handler->cursor, handler->tries);
    }
    CloseReader(*handler);
    handler->process.Kill();
  }
  for (const auto& handler : removed_) handler->process.Kill();
  backlogs_.Stop();
  hub_ = nullptr;
  wake_.Stop();
  stopped_ = std::move(stopped);
  queries_.Stop([this] { TellIfStopped(); });
}

void Handlers::TellIfStopped() {
  if (stopped_ && running_ == 0 && queries_.is_idle()) std::exchange(stopped_, nullptr)();
}

bool Handlers::NoteRequest(pid_t process) {
  bool is_of_handler = false;
  for (const auto& handler : handlers_) {
    if (!handler->process.is_running()) continue;
    if (process == kUnknownProcess) handler->asked = std::max(handler->asked, Asked::kPerhaps);
    if (!handler->process.Includes(process)) continue;
    handler->asked = std::max(handler->asked, Asked::kYes);
    is_of_handler = true;
  }
  return is_of_handler;
}

void Handlers::ForgetRequests() {
  if (is_ending_) return;
  for (const auto& handler : handlers_) handler->asked = Asked::kNo;
}

void Handlers::ConfirmRequests(const char* log_event) {
  for (const auto& handler : handlers_) {
    if (handler->asked != Asked::kYes || !handler->event) continue;
    LOG(INFO) << HandlerLine(log_event, handler->settings)
                     .Add("id", handler->event->place.ToString())
                     .Add("detail",
                          "the handler stopped or restarted the agent, so its event counts as "
                          "handled")
                     .text();
    Confirm(*handler, handler->event->place);
    handler->asked = Asked::kConfirmed;
  }
}

void Handlers::NoteSignal(pid_t process, std::function<void()> noted) {
  is_ending_ = true;
  const bool is_of_handler = NoteRequest(process);
  ConfirmRequests("handler.stop");
  for (const auto& handler : handlers_) {
    if (handler->asked == Asked::kNo) TakeBackTry(*handler);
  }
  if (!is_of_handler || folder_ == nullptr) return tries_.WhenSaved(std::move(noted));
  // If the cursor cannot be saved, the event is delivered again.
  folder_->Save(member::FolderWriter::kEvents,
                [this, noted = std::move(noted)](const absl::Status&) { tries_.WhenSaved(noted); });
}

void Handlers::Examine(Examined done) {
  if (handlers_.empty()) return done({});
  std::vector<std::string> paths;
  for (const auto& handler : handlers_) paths.push_back(handler->settings.config.run[0]);
  disk_.Ask(
      [paths = std::move(paths)] {
        std::vector<ProgramFile> files;
        for (const std::string& path : paths) files.push_back(ProgramFile::At(path));
        return files;
      },
      [this, asked_at = configurations_, done = std::move(done)](
          const Error& unread, const std::vector<ProgramFile>& files) {
        if (asked_at != configurations_) return Examine(done);
        if (unread.ok()) return done({Judge(files)});
        done({{"handlers", "cannot inspect the handler programs: " + unread.fact, unread.remedy,
               true}});
      });
}

api::Dns::Check Handlers::Judge(const std::vector<ProgramFile>& files) const {
  std::vector<std::string> faults, remedies;
  const auto find = [&](const std::string& fault, const std::string& remedy) {
    faults.push_back(fault);
    if (std::ranges::count(remedies, remedy) == 0) remedies.push_back(remedy);
  };
  std::string notes;
  for (size_t i = 0; i < handlers_.size(); ++i) {
    const Handler& handler = *handlers_[i];
    const std::string name = "[[handler]] " + handler.settings.config.place.Short(i);
    const std::string named = absl::StrCat(name, " (", handler.settings.shown_path, ")");
    if (handler.tries.given_up.is_set()) {
      find(absl::StrCat("event ", handler.tries.given_up.ToString(),
                        " was skipped, because the agent exited ", kTriesMax, " times while ",
                        named, " was processing it"),
           "make sure that the program does not kill or stop the agent or exhaust the memory, then "
           "send the event again; 'muster restart' clears this finding");
    }
    if (const std::optional<Error>& fault = files[i].fault) {
      find(absl::StrCat(name, " cannot run: ", fault->fact), fault->remedy);
      continue;
    }
    const RunRecord* failed = nullptr;
    for (const RunRecord* const record : {&handler.of_events, &handler.of_queries}) {
      if (!record->problem().empty() && (failed == nullptr || record->IsAbout(files[i])))
        failed = record;
    }
    if (failed == nullptr) continue;
    if (failed->IsAbout(files[i])) {
      find(absl::StrCat("the last run of ", named, " failed: ", failed->problem(),
                        handler.event && handler.pause_ms > 0 ? "; its events remain queued" : ""),
           "read its output in the agent's log ('sudo journalctl -u muster | grep "
           "handler.failed'), and fix it; a successful run, a change to the program, or 'muster "
           "restart' clears this finding");
      if (const Error& limit = failed->sandbox_limit(); !limit.ok()) find(limit.fact, limit.remedy);
    } else {
      absl::StrAppend(&notes, "; note: ", name, " has not run since its program was changed");
    }
  }
  if (!faults.empty()) {
    return {"handlers", absl::StrJoin(faults, "; "), absl::StrJoin(remedies, "; ")};
  }
  const size_t count = handlers_.size();
  return {"handlers", count == 1 ? "1 handler can run" + notes
                                 : absl::StrCat(count, " handlers can run", notes)};
}

void Handlers::Continue() {
  backlogs_.Continue();
  size_t without_event = 0;
  while (running_ < kRunningMax && !is_last_try_ && without_event++ < handlers_.size()) {
    Handler& handler = *handlers_[turn_];
    const bool is_free =
        handler.reader != nullptr && !handler.is_busy && !handler.pause.is_active();
    if (is_free && (handler.event || TakeNext(handler))) {
      // The last try runs alone, so no event is given up for the fault of another handler.
      const bool is_last = TriesOf(handler.tries, *handler.event) % kTriesMax == kTriesMax - 1;
      if (is_last && running_ > 0) return;
      is_last_try_ = is_last;
      without_event = 0;
      BeginTry(handler);
    }
    turn_ = (turn_ + 1) % handlers_.size();
  }
}

bool Handlers::TakeNext(Handler& handler) {
  handler.pause_ms = 0;
  while (std::optional<api::StreamEvent> event = handler.reader->Next()) {
    if (!Wants(handler, *event)) continue;
    const bool is_hopeless = TriesOf(handler.tries, *event) >= kTriesMax;
    handler.event = is_hopeless ? GiveUp(handler, *event) : std::move(event);
    if (handler.event) return true;
  }
  handler.is_too_slow = false;
  return false;
}

std::optional<api::StreamEvent> Handlers::GiveUp(Handler& handler, const api::StreamEvent& event) {
  stats_.lost += std::max<uint64_t>(event.missed, 1);
  LOG(WARNING) << HandlerLine("handler.given_up", handler.settings)
                      .Add("id", event.place.ToString())
                      .Add("detail",
                           "the agent exited during every attempt, so the event is skipped")
                      .text();
  handler.tries.given_up = event.place;
  tries_.Save(handler.cursor, handler.tries);
  // The gap has tries of its own.
  const bool gets_gap = event.type == "user" && NamesType(handler.settings, "gap");
  if (gets_gap && handler.tries.count < 2 * kTriesMax) return GapOfEvent(event);
  Confirm(handler, event.place);
  return std::nullopt;
}

void Handlers::BeginTry(Handler& handler) {
  ++running_;
  handler.is_busy = true;
  // Without a cursor, no event comes again.
  if (handler.cursor.empty() || is_ending_) return Launch(handler);
  const int earlier = TriesOf(handler.tries, *handler.event);
  if (earlier % kTriesMax > 0 && handler.pause_ms == 0) {
    LOG(WARNING) << HandlerLine("handler.again", handler.settings)
                        .Add("id", handler.event->place.ToString())
                        .Add("detail",
                             "the agent exited during the previous attempt to handle this event")
                        .text();
  }
  handler.tries.place = handler.event->place;
  handler.tries.count = earlier + 1;
  handler.is_counted = true;
  tries_.Save(handler.cursor, handler.tries);
  tries_.WhenSaved([this, &handler] { Launch(handler); });
}

void Handlers::TakeBackTry(Handler& handler) {
  if (!std::exchange(handler.is_counted, false)) return;
  --handler.tries.count;
  tries_.Save(handler.cursor, handler.tries);
}

void Handlers::Launch(Handler& handler) {
  if (handler.reader == nullptr) return Release(handler);  // Stop() has come first
  handler.process.Start(
      loop_, handler.settings.config.run, runtime::OpenMemoryFile(handler.event->data + "\n"),
      handler.settings.timeout,
      [this, &handler](const runtime::ProgramRun::Result& result) { HandleEnd(handler, result); });
  handler.process.RemindAfter(kSlow, [&handler, place = handler.event->place] {
    LOG(WARNING) << HandlerLine("handler.slow", handler.settings)
                        .Add("id", place.ToString())
                        .Add("detail",
                             "the handler is still running after 30 s; later events remain queued")
                        .text();
  });
}

void Handlers::Release(Handler& handler) {
  --running_;
  handler.is_busy = is_last_try_ = false;
  stopped_ ? TellIfStopped() : Continue();
}

bool Handlers::Wants(Handler& handler, const api::StreamEvent& event) {
  if (event.type == "reset" || (event.type == "gap" && !NamesType(handler.settings, "gap"))) {
    stats_.lost += std::max<uint64_t>(event.missed, 1);
    if (!std::exchange(handler.is_too_slow, true)) {
      LOG(WARNING) << HandlerLine("handler.lost", handler.settings)
                          .Add("events", event.missed)
                          .Add("detail", event.data)
                          .text();
    }
    return false;
  }
  if (handler.settings.tags.is_empty() || event.type == "gap") return true;
  const wire::Tags* const tags = tags_of_(event.member);
  return tags != nullptr && handler.settings.tags.Matches(*tags);
}

void Handlers::HandleEnd(Handler& handler, const runtime::ProgramRun::Result& result) {
  // A supervisor such as systemd sends its signal to the programs, too. Their events come again.
  if (is_ending_ && !result.problem.empty() && !handler.cursor.empty()) handler.reader.reset();
  if (handler.reader == nullptr) return Release(handler);
  const Sequence place = handler.event->place;
  const bool has_started = result.start_error == 0;
  if (has_started || handler.pause_ms == 0) {
    ++(result.problem.empty() ? stats_.succeeded : stats_.failed);
  }
  handler.of_events.Note(handler.settings, "id", place.ToString(), result);
  handler.asked = Asked::kNo;
  if (has_started) {
    handler.is_counted = false;
    handler.event.reset();
    Confirm(handler, place);
  } else {
    TakeBackTry(handler);
    handler.pause_ms = std::clamp(2 * handler.pause_ms, kStartPauseMinMs, kStartPauseMaxMs);
    handler.pause.Start(handler.pause_ms, [this] { Continue(); });
  }
  Release(handler);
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
