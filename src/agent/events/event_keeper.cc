#include "src/agent/events/event_keeper.h"

#include <glog/logging.h>

#include <algorithm>
#include <limits>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/core/node.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {
namespace {

using core::EventReport;
using store::JournalEntry;

constexpr Sequence kEnd = {std::numeric_limits<uint64_t>::max(), 0};

store::JournalTime Now() { return {runtime::UnixMicrosNow(), runtime::MonotonicNow()}; }

}  // namespace

// ---- Start and end ----

EventKeeper::EventKeeper(const Options& options)
    : self_(options.self),
      watch_(*options.watch),
      journal_(options.folder, options.limits),
      pool_(options.loop),
      timer_(options.loop, runtime::Timer::kBackground),
      backlog_(options.limits),
      sender_(&posts_) {
  posts_.Start(options.loop);
  start_.events_max = options.limits.events_max;
  start_.bytes_max = options.limits.bytes_max;
  Load(options.epoch);
  Plan();
}

void EventKeeper::Load(uint64_t epoch) {
  absl::StatusOr<store::Journal::Contents> loaded = journal_.Load(Now());
  for (const std::string& notice : journal_.TakeNotices()) {
    LOG(WARNING) << runtime::LogLine().Add("event", "events.replaced").Add("detail", notice).text();
  }
  is_failing_ = !loaded.ok();
  watch_.Note(FolderWatch::kEvents, loaded.status());
  store::JournalBatch past;
  if (loaded.ok()) {
    start_.away = loaded->away;
    past = std::move(loaded->state);
  }
  // A full disk can have kept the epoch of an earlier run from being saved.
  if (!past.entries.empty()) epoch = std::max(epoch, past.entries.back().place.epoch + 1);
  stream_ = EventStream({epoch, 0});
  for (store::JournalCursor& cursor : past.cursors) {
    cursors_.Restore(std::move(cursor), past.entries);
  }
  for (const store::JournalSender& sender : past.senders) {
    start_.senders.push_back({sender.sender, sender.last, sender.sent_at});
  }
  for (const JournalEntry& entry : past.entries) {
    if (entry.event) start_.history.push_back(entry.event);
  }
  start_.retained = std::move(past.retained);
}

void EventKeeper::Attach(Node node) {
  port_ = node.port;
  name_of_ = std::move(node.name_of);
  sender_.Attach(node.port, std::move(node.run));
}

void EventKeeper::Flush(std::function<void()> flushed) {
  flushed_ = std::move(flushed);
  if (is_failing_ || is_late_) {
    posts_.Post([this] { EndFlush(); });
    return;
  }
  // The pool works in order, so the end of an empty piece of work comes after the last batch.
  const auto end_behind_batch = [this] { pool_.Push([] {}, [this] { EndFlush(); }); };
  is_urgent_ = backlog_.has_next();
  if (backlog_.is_writing() && is_urgent_) {
    pool_.Push([] {}, end_behind_batch);  // the next batch begins when this one ends
  } else {
    if (is_urgent_) BeginWrite();
    end_behind_batch();
  }
}

void EventKeeper::EndFlush() {
  if (const auto flushed = std::exchange(flushed_, nullptr)) flushed();
}

void EventKeeper::Close(std::function<void(bool clean)> closed) {
  is_closing_ = true;
  closed_ = std::move(closed);
  StartTimer(kCloseMs);
  ShowAll();  // member events behind them belong to the history
  if (!backlog_.is_writing()) WriteRest();
}

void EventKeeper::WriteRest() {
  if (backlog_.has_next() && !is_failing_) {
    BeginWrite();
    return;
  }
  pool_.Push([this] { journal_.Close(); },
             [this] {
               timer_.Close();
               posts_.Close([this] { Closed(true); });
             });
}

void EventKeeper::Closed(bool clean) {
  // It has run already if the disk took too long.
  if (const auto closed = std::exchange(closed_, nullptr)) closed(clean);
}

// ---- Reports of the node ----

void EventKeeper::OnReports(const std::vector<EventReport>& reports) {
  for (const EventReport& report : reports) {
    if (report.part != core::kServicesPart) Take(report);
  }
  if (is_failing_ || is_late_) posts_.Post([this] { ShowAll(); });
  Plan();
}

void EventKeeper::Take(const EventReport& report) {
  store::JournalBatch& next = backlog_.next();
  JournalEntry entry;
  switch (report.kind) {
    case EventReport::Kind::kReceipts:
      sender_.OnReceipts(report);
      return;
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
      [[fallthrough]];
    case EventReport::Kind::kBegin:
      next.senders.push_back({report.sender, report.last, report.sent_at});
  }
}

void EventKeeper::AddEntry(JournalEntry entry, TimePoint time) {
  const store::JournalTime now = Now();
  entry.place = stream_.PlaceEntry();
  entry.time_us = now.wall_us - (now.monotonic - time).micros();
  entry.sender_name = name_of_(entry.sender);
  backlog_.next().entries.push_back(std::move(entry));
}

// ---- Writing ----

void EventKeeper::Plan() {
  if (backlog_.is_writing() || is_closing_) return;
  const uint64_t now_ms = timer_.now_ms();
  uint64_t delay_ms = kPauseWithoutReadersMs;
  if (is_failing_) {
    delay_ms = kRetryMs;
  } else if (!backlog_.has_next()) {
    if (has_written_) delay_ms = kLifeSignMs;
  } else if (is_urgent_) {
    delay_ms = 0;
  } else if (stream_.has_listener() || !backlog_.next().cursors.empty()) {
    delay_ms = std::max(last_write_ms_ + kPauseMs, now_ms) - now_ms;
  }
  if (delay_ms == 0) {
    BeginWrite();
    return;
  }
  // What came first decides when the batch begins.
  if (delay_ms < timer_.due_in_ms()) StartTimer(delay_ms);
}

void EventKeeper::StartTimer(uint64_t delay_ms) {
  timer_.Start(delay_ms, [this] { OnTimer(); });
}

void EventKeeper::OnTimer() {
  if (is_closing_) {
    Closed(false);
  } else if (!backlog_.is_writing()) {
    BeginWrite();
  } else {
    // The second time, the disk does not only take a moment.
    if (std::exchange(is_late_, true)) {
      watch_.Note(FolderWatch::kEvents,
                  absl::DeadlineExceededError("cannot write events.db: the disk does not answer"));
    }
    StartTimer(kRetryMs);
    ShowAll();
    backlog_.Shorten(stream_.newest());
    EndFlush();
  }
}

void EventKeeper::BeginWrite() {
  last_write_ms_ = timer_.now_ms();
  is_urgent_ = false;
  if (!is_closing_) StartTimer(kPatienceMs);
  const store::JournalBatch& batch = backlog_.BeginWrite();
  const auto status = std::make_shared<absl::Status>();
  pool_.Push([this, &batch, status, now = Now()] { *status = journal_.Write(batch, now); },
             [this, status] { EndWrite(*status); });
}

void EventKeeper::EndWrite(const absl::Status& status) {
  is_late_ = false;
  is_failing_ = !status.ok();
  has_written_ = has_written_ || status.ok();
  watch_.Note(FolderWatch::kEvents, status);
  if (is_closing_) {
    backlog_.EndWrite(status.ok());
    WriteRest();
    return;
  }
  timer_.Stop();
  if (status.ok()) {
    ShowUntil(backlog_.writing_until());
    backlog_.EndWrite(true);
  } else {
    backlog_.EndWrite(false);
    ShowAll();
    backlog_.Shorten(stream_.newest());
  }
  Plan();
}

// ---- Readers ----

void EventKeeper::ShowUntil(const Sequence& last) {
  while (const JournalEntry* next = backlog_.After(stream_.newest())) {
    if (next->place > last) break;
    const JournalEntry entry = *next;  // a reader can send an event, which moves the others
    if (entry.is_shown) cursors_.OnEvent(runtime::MonotonicNow());
    if (entry.sender == self_ && entry.event) {
      own_shown_ = std::max(own_shown_, entry.event->sequence);
    }
    stream_.Show(entry);
  }
  sender_.Release(own_shown_);
}

void EventKeeper::ShowAll() { ShowUntil(kEnd); }

void EventKeeper::Publish(std::function<void(const Sequence& place)> publish) {
  stream_.PlaceOther(std::move(publish));
  if (!stream_.is_anybody_waiting()) return;
  is_urgent_ = true;
  Plan();
}

void EventKeeper::Listen(std::function<void(const JournalEntry&)> listener) {
  stream_.Listen(std::move(listener));
  Plan();
}

void EventKeeper::Read(const Sequence& after, size_t max, ReadDone done) {
  using Entries = std::vector<JournalEntry>;
  const auto result = std::make_shared<absl::StatusOr<Entries>>(Entries());
  pool_.Push([this, after, max, result] { *result = journal_.Read(after, max); },
             [this, after, max, result, done = std::move(done)] {
               // While the disk fails, readers have also seen events that are only here.
               Sequence last = after;
               if (result->ok() && !(*result)->empty()) last = (*result)->back().place;
               while (result->ok() && (*result)->size() < max) {
                 const JournalEntry* next = backlog_.After(last);
                 if (next == nullptr || next->place > stream_.newest()) break;
                 last = next->place;
                 if (next->is_shown) (*result)->push_back(*next);
               }
               done(std::move(*result));
             });
}

const store::JournalCursor* EventKeeper::FindCursor(const std::string& name) const {
  return cursors_.Find(name, runtime::MonotonicNow());
}

absl::Status EventKeeper::SetCursor(const std::string& name, const Sequence& after) {
  if (after > stream_.newest()) {
    return absl::InvalidArgumentError(absl::StrCat("there is no event ", after.ToString(),
                                                   " yet; the newest one is ",
                                                   stream_.newest().ToString()));
  }
  const absl::Status status = cursors_.Set(name, after, after < stream_.newest_entry(),
                                           runtime::MonotonicNow(), &backlog_.next());
  Plan();
  return status;
}

}  // namespace muster::agent
