#include "src/agent/events/event_keeper.h"

#include <glog/logging.h>
#include <sys/stat.h>

#include <algorithm>
#include <limits>
#include <set>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/api/schema/error_codes.h"
#include "src/base/error_codes.h"
#include "src/core/node.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/store/journal/journal_shelf.h"

namespace muster::agent {
namespace {

using core::EventReport;
using store::JournalEntry;

constexpr Sequence kEnd = {std::numeric_limits<uint64_t>::max(), 0};

// A longer time between two runs comes from a wrong clock, such as 1970 after a boot.
constexpr Duration kAwayCredibleMax = Duration::Seconds(int64_t{365} * 24 * 3600);

store::JournalTime Now() { return {runtime::UnixMicrosNow(), runtime::MonotonicNow()}; }

void LogNotices(const std::vector<std::string>& notices) {
  for (const std::string& notice : notices) {
    LOG(WARNING) << runtime::DetailLine("events.replaced", notice);
  }
}

void LogUnstored(std::string_view event, size_t count, std::string_view detail) {
  if (count == 0) return;
  LOG(WARNING)
      << runtime::LogLine().Add("event", event).Add("events", count).Add("detail", detail).text();
}

bool HasLiveValues(const store::JournalBatch& state) {
  return !std::ranges::all_of(state.retained, &UserEvent::is_removal);
}

void WarnIfKeysMayReturn(const store::Journal::Contents& past) {
  if (past.away <= UserEvent::kRemovalKeptFor || past.label.keeps_removals) return;
  LOG_IF(WARNING, HasLiveValues(past.state)) << runtime::DetailLine(
      "events.outdated",
      "removed keys may return, because this agent was stopped for more than 7 days, and its "
      "retained values were stored while a member ran a version before 0.13.0; list the values "
      "with 'muster retained', and remove each unwanted one with "
      "'muster send NAME --key KEY --retain'");
}

bool HasSavedMembers(const std::string& folder) {
  struct stat info {};
  return stat((folder + "/members.jsonl").c_str(), &info) == 0 && info.st_size > 0;
}

}  // namespace

// ---- Start and end ----

EventKeeper::EventKeeper(const Options& options)
    : self_(options.self),
      folder_(*options.folder),
      journal_(folder_.path(), options.limits),
      timer_(folder_.loop(), runtime::Timer::kBackground),
      sync_timer_(folder_.loop(), runtime::Timer::kBackground),
      level_timer_(folder_.loop(), runtime::Timer::kBackground),
      backlog_(options.limits),
      watch_(folder_.loop(), folder_.path(), options.limits, options.patience_ms, &backlog_,
             {.on_stored =
                  [this](const BatchWatch::Mark& mark) {
                    senders_.NoteStored(mark.own);
                    ShowUntil(mark.place);
                  },
              .on_late = [this] { ShowAll(); }}),
      cursors_(runtime::MonotonicNow),
      ids_{options.first_number, {}},
      senders_([this] {
        const absl::Status& outcome = folder_.outcome(member::FolderWriter::kEvents);
        return std::string(outcome.ok() ? "the write to events.db has not completed yet"
                                        : outcome.message());
      }) {
  posts_.Start(folder_.loop());
  folder_.OnFlush(member::FolderWriter::kEvents, [this] { Hurry(); });
  start_.events_max = options.limits.events_max;
  start_.bytes_max = options.limits.bytes_max;
  Load(options.epoch);
  Plan();
}

void EventKeeper::Load(uint64_t epoch) {
  auto awaited = folder_.Await([this] { return journal_.Load(Now()); });
  if (awaited) {
    LogNotices(journal_.TakeNotices());
    had_peers_ =
        folder_.Await([path = folder_.path()] { return HasSavedMembers(path); }).value_or(true);
  } else {
    awaited.emplace(Error(errors::kDiskHangs, "cannot read events.db: the disk is not responding"));
  }
  absl::StatusOr<store::Journal::Contents>& loaded = *awaited;
  is_failing_ = !loaded.ok();
  folder_.Note(member::FolderWriter::kEvents, loaded.status());
  store::JournalBatch past;
  if (loaded.ok()) {
    WarnIfKeysMayReturn(*loaded);
    label_ = loaded->label;
    start_.away = loaded->away;
    past = std::move(loaded->state);
    // A full disk can have kept the epoch of an earlier run from being saved.
    epoch = std::max(epoch, loaded->newest.epoch + 1);
    ids_.last_stored = loaded->newest;
  } else {
    unread_.emplace(Sequence{epoch, 0});
  }
  stream_ = EventStream({epoch, ids_.first_number});
  for (store::JournalCursor& cursor : past.cursors) {
    if (start_.away > kAwayCredibleMax) cursor.read_at.reset();
    cursors_.Restore(std::move(cursor), &backlog_.next());
  }
  std::set<HostId> with_gap;
  for (const JournalEntry& entry : past.entries) {
    ids_.NoteStored(entry.place);
    if (entry.event) start_.history.push_back(entry.event);
    if (entry.kind == JournalEntry::Kind::kGap) with_gap.insert(entry.sender);
  }
  for (const store::JournalSender& each : past.senders) {
    start_.senders.push_back(
        {each.sender, each.last, each.sent_at, with_gap.contains(each.sender)});
  }
  start_.retained = std::move(past.retained);
}

// Takes the place of a write. The batch waits, so that it reaches the file with its gaps.
void EventKeeper::LoadLate() {
  const auto load = [this, now = Now(), start = unread_->start()] {
    journal_.Close();  // a load that hung at the start has ended since
    absl::StatusOr<store::Journal::Contents> loaded = journal_.LoadLate(now, start);
    return std::make_pair(std::move(loaded), journal_.TakeNotices());
  };
  const auto take = [this](auto result) {
    auto& [loaded, notices] = result;
    LogNotices(notices);
    if (!loaded.ok()) {
      folder_.Note(member::FolderWriter::kEvents, loaded.status());
      return EndWrite(loaded.status(), {});
    }
    backlog_.EndWrite(false);
    TakePast(*std::move(loaded));
    BeginWrite();
  };
  folder_.Run(load, take, runtime::Worker::kUrgent);
}

void EventKeeper::TakePast(store::Journal::Contents past) {
  WarnIfKeysMayReturn(past);
  label_ = past.label;
  store::JournalBatch& next = backlog_.next();
  std::optional<Sequence> skipped_after;
  for (store::JournalCursor& cursor : past.state.cursors) {
    if (cursors_.Find(cursor.name) != nullptr) {
      // Its reader has got newer events. So the old ones become gaps.
      skipped_after = std::min(skipped_after.value_or(kEnd), cursor.after);
    } else if (std::ranges::count(next.ended_cursors, cursor.name) == 0) {
      if (past.away > kAwayCredibleMax) cursor.read_at.reset();
      cursors_.Restore(std::move(cursor), &next);
    }
  }
  for (JournalEntry& gap : unread_->Read(past.state, skipped_after)) {
    AddEntry(std::move(gap), runtime::MonotonicNow());
  }
  if (!HasLiveValues(past.state)) return;
  LOG(WARNING) << runtime::DetailLine("events.reopened",
                                      "events.db is readable again; run 'muster restart' to load "
                                      "the retained values that no other member has");
}

void EventKeeper::SetAside(const std::string& cluster, std::function<void()> forget,
                           member::FolderWriter::Done done) {
  const auto again = [this, cluster, forget, done](auto...) {
    if (!is_closing_) SetAside(cluster, forget, done);
  };
  // This job ends after that of the batch.
  if (backlog_.is_writing())
    return folder_.Run([] { return true; }, again, runtime::Worker::kUrgent);
  if (watch_.AwaitCopy(again)) return;
  store::JournalBatch last = backlog_.BeginWrite();
  ShowAll();
  backlog_.EndWrite(true);
  unread_.reset();
  const auto move = [this, cluster, last = std::move(last), now = Now(), label = NextLabel(),
                     shelf = store::JournalShelf(folder_.path())] {
    journal_.Write(last, now, label).IgnoreError();  // the senders were told if the disk fails
    return journal_.BeginAnew([&] { return shelf.SetAside(cluster); }, now);
  };
  const auto end = [this, done = std::move(done),
                    moved = watch_.BeginMove()](const absl::Status& status) {
    watch_.EndMove(moved, status.ok());
    done(status);
  };
  folder_.Run(move, end, runtime::Worker::kUrgent);
  for (const api::CursorState& cursor : cursors_.List()) {
    backlog_.next().cursors.push_back(*cursors_.Find(cursor.name));
  }
  has_written_ = false;
  label_.stamp = 0;
  released_ = Sequence();
  forget();
  Plan();
}

void EventKeeper::Close() {
  is_closing_ = true;
  timer_.Close();
  watch_.Close();
  sync_timer_.Close();
  level_timer_.Close();
  posts_.Close();
  ShowAll();  // member events behind them belong to the history
}

void EventKeeper::WarnOfUnsavedEvents() const {
  if (!watch_.is_late()) return;
  LogUnstored("events.unsaved", watch_.unstored_events(),
              "these user events are not on disk yet; they will be dropped unless the disk "
              "responds before the agent exits");
}

void EventKeeper::WarnOfDroppedEvents() const {
  // Otherwise no reader or sender knows of these events, and the next run fetches them again.
  if (!watch_.is_late() && !is_failing_ && !is_closing_) return;
  LogUnstored("events.dropped", watch_.unstored_events(),
              "the agent is stopping before these user events were written to disk; those that no "
              "other member has received are lost");
}

void EventKeeper::Hurry() {
  if (backlog_.is_writing()) return;
  cursors_.Sweep(&backlog_.next());
  // The disk may have got room just before a restart.
  const bool may_write = !is_failing_ || timer_.now_ms() >= last_write_ms_ + kPauseMs;
  if (HasChanges() && may_write) BeginWrite();
  if (is_closing_) folder_.Run([this] { journal_.Close(); });
}

// ---- Own events ----

void EventKeeper::Send(core::events::Draft draft, std::function<void(const Sent&)> done) {
  core::events::SendResult result;
  // While the agent stops, the command does not run.
  const absl::Status status = node_.run([&] { result = node_.port->Send(std::move(draft)); });
  if (!status.ok()) result.status = status;
  if (!result.status.ok()) {
    posts_.Post([result, done = std::move(done)] { done({result, 0, {}}); });
  } else {
    senders_.Add(result, std::move(done));
  }
}

void EventKeeper::SendAll(std::span<const core::events::Draft> drafts,
                          std::function<void(const SentAll&)> done) {
  SentAll all;
  const absl::Status status = node_.run([&] {
    for (const core::events::Draft& draft : drafts) {
      core::events::SendResult result = node_.port->Send(draft);
      if (!result.status.ok()) {
        all.refusal = std::move(result);
        break;
      }
      all.taken.push_back(result.sequence);
    }
  });
  if (!status.ok()) all.refusal.status = status;
  if (all.taken.empty()) return posts_.Post([all, done = std::move(done)] { done(all); });
  core::events::SendResult last;
  last.sequence = all.taken.back();
  senders_.Add(last, [all = std::move(all), done = std::move(done)](const Sent& sent) mutable {
    all.unsaved = sent.unsaved;
    done(all);
  });
}

// ---- Reports of the node ----

void EventKeeper::OnReports(const std::vector<EventReport>& reports) {
  for (const EventReport& report : reports) {
    if (report.part != core::kServicesPart) Take(report);
  }
  if (is_failing_ || watch_.is_late()) posts_.Post([this] { ShowAll(); });
  Plan();
}

void EventKeeper::Take(const EventReport& report) {
  store::JournalBatch& next = backlog_.next();
  // An old removal that replaces nothing. Thousands of them must not displace the history.
  if (report.kind == EventReport::Kind::kValue && !report.is_shown) {
    return next.retained.push_back(report.event);
  }
  JournalEntry entry;
  switch (report.kind) {
    case EventReport::Kind::kReceipts:
      // It can come within Send(), before the callback is stored.
      return posts_.Post([this, report] { senders_.TakeReceipts(report); });
    case EventReport::Kind::kEvent:
      next.senders.push_back({report.event->sender, report.event->sequence, report.event->sent_at});
      if (report.event->sender == self_) is_urgent_ = true;
      [[fallthrough]];
    case EventReport::Kind::kValue:
      if (report.event->is_retained() && report.is_shown) next.retained.push_back(report.event);
      entry.event = report.event;
      entry.is_shown = report.is_shown;
      entry.sender = report.event->sender;
      AddEntry(std::move(entry), report.event->sent_at);
      return;
    case EventReport::Kind::kGap:
      entry.kind = JournalEntry::Kind::kGap;
      entry.sender = report.sender;
      entry.first = report.first;
      entry.last = report.last;
      AddEntry(std::move(entry), runtime::MonotonicNow());
      if (report.is_bypassed) return;
      [[fallthrough]];
    case EventReport::Kind::kBegin:
      next.senders.push_back({report.sender, report.last, report.sent_at});
  }
  if (!unread_ || report.kind != EventReport::Kind::kBegin) return;
  if (auto gap = unread_->PassOver(report.sender, report.last)) {
    AddEntry(*std::move(gap), runtime::MonotonicNow());
  }
}

void EventKeeper::AddEntry(JournalEntry entry, TimePoint time) {
  const store::JournalTime now = Now();
  entry.place = stream_.PlaceEntry();
  entry.time_us = now.wall_us - (now.monotonic - time).micros();
  entry.sender_name = node_.name_of(entry.sender);
  watch_.Add(entry, entry.sender == self_);
  backlog_.Add(std::move(entry));
}

// ---- Writing ----

bool EventKeeper::KeepsRemovals() const {
  if (node_.port == nullptr) return label_.keeps_removals;
  // Until an agent has reached its peers, it sees only its own level.
  const bool knows_level = !had_peers_ || node_.port->proof().is_whole;
  return node_.port->stats().keeps_removals && (label_.keeps_removals || knows_level);
}

void EventKeeper::WatchLevel() {
  if (is_closing_ || level_timer_.is_active()) return;
  level_timer_.Start(kLevelPollMs, [this] { Plan(); });
}

bool EventKeeper::HasChanges() const {
  // A new journal has no values whose level could matter.
  return backlog_.has_next() || (label_.stamp != 0 && KeepsRemovals() != label_.keeps_removals);
}

store::Journal::Label EventKeeper::NextLabel() const {
  return {store::Journal::NextStamp(label_.stamp, Now()), KeepsRemovals()};
}

bool EventKeeper::HasBatches(size_t count) {
  return backlog_.next().entries.size() >= count * kFullEvents ||
         backlog_.next_bytes() >= count * kFullBytes;
}

void EventKeeper::Plan() {
  if (node_.port != nullptr) node_.port->SetBehind(HasBatches(kBehindAfter));
  if (backlog_.is_writing()) return watch_.Check();
  if (is_closing_) return;
  if (!label_.keeps_removals) WatchLevel();
  const uint64_t now_ms = timer_.now_ms();
  uint64_t delay_ms = kPauseWithoutReadersMs;
  if (is_failing_) {
    delay_ms = kRetryMs;
  } else if (!HasChanges()) {
    if (has_written_) delay_ms = kLifeSignMs;
  } else if (is_urgent_ || HasBatches(1)) {
    delay_ms = 0;
  } else if (stream_.has_listener() || !backlog_.next().cursors.empty() ||
             !backlog_.next().ended_cursors.empty()) {
    delay_ms = std::max(last_write_ms_ + kPauseMs, now_ms) - now_ms;
    // Each new event restarts this timer.
    if (was_full_ && delay_ms > kBurstEndMs) return StartTimer(kBurstEndMs);
  }
  if (delay_ms == 0) return BeginWrite();
  // What came first decides when the batch begins.
  if (delay_ms < timer_.due_in_ms()) StartTimer(delay_ms);
}

void EventKeeper::StartTimer(uint64_t delay_ms) {
  timer_.Start(delay_ms, [this] { OnTimer(); });
}

void EventKeeper::OnTimer() {
  if (!backlog_.is_writing()) return BeginWrite();
  folder_.Note(member::FolderWriter::kEvents,
               Error(errors::kDiskHangs, "cannot write events.db: the disk is not responding"));
  StartTimer(kRetryMs);
  backlog_.Shorten(stream_.newest());
}

void EventKeeper::BeginWrite() {
  last_write_ms_ = timer_.now_ms();
  is_urgent_ = false;
  was_full_ = HasBatches(1);
  if (last_write_ms_ >= next_sweep_ms_) {
    next_sweep_ms_ = last_write_ms_ + kSweepMs;
    cursors_.Sweep(&backlog_.next());
  }
  StartTimer(kRetryMs);
  const store::JournalBatch& batch = backlog_.BeginWrite();
  const store::Journal::Label label = NextLabel();
  const BatchWatch::Mark last =
      watch_.BeginBatch({label_.stamp, label.stamp}, /*may_copy=*/!is_failing_);
  if (node_.port != nullptr && !is_failing_) node_.port->SetBehind(false);
  if (unread_ && !unread_->is_read()) return LoadLate();
  folder_.Write(
      member::FolderWriter::kEvents,
      [this, &batch, label, now = Now()] { return journal_.Write(batch, now, label); },
      [this, last, label](const absl::Status& status) {
        if (status.ok()) label_ = label;
        EndWrite(status, last);
      });
}

void EventKeeper::EndWrite(const absl::Status& status, const BatchWatch::Mark& last) {
  is_failing_ = !status.ok();
  has_written_ = has_written_ || status.ok();
  timer_.Stop();
  if (status.ok()) {
    if (is_closing_) folder_.Run([this] { journal_.Close(); });
    if (!sync_timer_.is_active()) sync_timer_.Start(kSyncMs, [this] { Sync(); });
    watch_.EndBatch(last, true);
    backlog_.EndWrite(true);
  } else {
    watch_.EndBatch(last, false);
    backlog_.EndWrite(false);
    ShowAll();
    backlog_.Shorten(stream_.newest());
  }
  Plan();
}

void EventKeeper::Sync() {
  const auto take = [this](const absl::Status& synced) {
    if (synced.ok()) return;
    // The next batch that is written ends the error, and brings another sync.
    folder_.Note(member::FolderWriter::kEvents, synced);
    is_failing_ = true;
    Plan();
  };
  folder_.Run([this] { return journal_.Sync(); }, take, runtime::Worker::kUrgent);
}

// ---- Readers ----

void EventKeeper::ShowUntil(const Sequence& last) {
  Sequence own;
  while (const JournalEntry* next = backlog_.After(stream_.newest())) {
    if (next->place > last) break;
    const JournalEntry entry = *next;  // a reader can send an event, which moves the others
    if (entry.sender == self_ && entry.event) own = std::max(own, entry.event->sequence);
    stream_.Show(entry);
  }
  if (own <= released_) return;
  released_ = own;
  // This fails only while the agent stops. Then other members fetch the events after its next
  // start.
  node_.run([&] { node_.port->Written(own); }).IgnoreError();
  senders_.Release(own);
}

void EventKeeper::ShowAll() { ShowUntil(kEnd); }

void EventKeeper::Publish(std::function<void(const Sequence& place)> publish) {
  stream_.PlaceOther(std::move(publish));
  WatchLevel();  // an older member may have joined
  if (!stream_.is_anybody_waiting()) return;
  is_urgent_ = true;
  Plan();
}

void EventKeeper::Listen(std::function<void(const JournalEntry&)> listener) {
  stream_.Listen(std::move(listener));
  Plan();
}

void EventKeeper::Read(const Sequence& after, size_t max, ReadDone done) {
  const auto add_unwritten = [this, after, max, done = std::move(done)](auto entries) {
    // While the disk fails, readers have also seen events that are only here.
    Sequence last = entries.ok() && !entries->empty() ? entries->back().place : after;
    while (entries.ok() && entries->size() < max) {
      const JournalEntry* next = backlog_.After(last);
      if (next == nullptr || next->place > stream_.newest()) break;
      last = next->place;
      if (next->is_shown) entries->push_back(*next);
    }
    done(std::move(entries));
  };
  folder_.Run([this, after, max] { return journal_.Read(after, max); }, add_unwritten);
}

const store::JournalCursor* EventKeeper::FindCursor(const std::string& name) const {
  return cursors_.Find(name);
}

absl::Status EventKeeper::SetCursor(const std::string& name, const Sequence& after) {
  if (after > stream_.newest()) {
    return Error(errors::kNoSuchEvent,
                 absl::StrCat("there is no event ", after.ToString(), " yet; the newest one is ",
                              stream_.newest().ToString()))
        .WithKind(errors::Kind::kInvalidArgument);
  }
  const absl::Status status = cursors_.Set(name, after, &backlog_.next());
  Plan();
  return status;
}

void EventKeeper::SetHandlerMatch(const std::string& cursor, const std::string& match) {
  cursors_.SetHandlerMatch(cursor, match, &backlog_.next());
  Plan();
}

void EventKeeper::RemoveCursor(const std::string& name) {
  cursors_.Remove(name, &backlog_.next());
  Plan();
}

}  // namespace muster::agent
