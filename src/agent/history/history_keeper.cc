#include "src/agent/history/history_keeper.h"

#include <glog/logging.h>
#include <malloc.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/time.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {

// ---- RunWatch ----

Clocks Clocks::Now() {
  return {runtime::UnixMicrosNow(), runtime::UptimeMicrosNow(), runtime::MonotonicNow().micros()};
}

api::SelfEvent RunWatch::Started(const HistoryFile::End& last_run, bool is_restart,
                                 const Clocks& now) {
  api::SelfEvent event{"self.started", "first start", 0};
  if (!last_run.event) return event;
  const bool has_stopped = last_run.event->type == "self.stopped";
  event.last_ran_us = has_stopped ? last_run.event->time_us
                                  : std::max(last_run.event->time_us, last_run.touched_us);
  // By the present clock, the last run is in the future.
  if (event.last_ran_us > now.wall_us) event.last_ran_us = 0;
  if (is_restart) {
    event.reason = "muster restart";
  } else if (has_stopped) {
    event.reason = "it had been stopped";
  } else if (last_run.touched_us < now.wall_us - now.up_us) {
    event.reason = "the host restarted";
  } else {
    event.reason = "it was killed, or it crashed";
  }
  return event;
}

std::vector<api::SelfEvent> RunWatch::Look(const Clocks& now, int64_t due_us) {
  const Clocks last = std::exchange(last_, now);
  std::vector<api::SelfEvent> events;
  const int64_t gap_us = now.up_us - last.up_us;
  const int64_t suspended_us = gap_us - (now.running_us - last.running_us);
  const int64_t slept_us = std::min(due_us, now.running_us) - last.running_us;
  const int64_t pause_us = gap_us - std::max<int64_t>(slept_us - kSleepCountedUs, 0);
  if (pause_us > kPauseUs) {
    events.push_back({"self.paused",
                      suspended_us > kPauseUs / 2 ? "the host was suspended"
                                                  : "the process was frozen, or got no CPU time",
                      now.wall_us - pause_us});
  }
  const int64_t step_us = now.wall_us - last.wall_us - gap_us;
  if (std::abs(step_us) > kStepUs) {
    const std::string step = FormatDuration(Duration::Micros(std::abs(step_us)));
    events.push_back({"self.clock",
                      step_us > 0 ? "the clock of the host was set " + step + " forward"
                                  : "the clock of the host was set " + step + " back",
                      0});
  }
  return events;
}

// ---- HistoryKeeper ----

HistoryKeeper::HistoryKeeper(member::FolderWriter* folder, size_t entries_max)
    : folder_(*folder),
      file_(folder->path(), entries_max),
      last_run_(file_.ReadEnd()),
      touch_(folder->loop(), runtime::Timer::kBackground),
      sync_(folder->loop(), runtime::Timer::kBackground),
      run_watch_(Clocks::Now()) {
  // A start that fails must leave no empty file. The next one would take that for a loss.
  folder_.OnFlush(member::FolderWriter::kHistory, [this] {
    if (tell_ || !waiting_.empty()) WriteAndSync();
  });
}

void HistoryKeeper::Start(bool is_restart, std::function<void(const api::SelfEvent&)> tell,
                          std::function<TimePoint()> next_deadline) {
  next_deadline_ = std::move(next_deadline);
  tell_ = std::move(tell);
  tell_(RunWatch::Started(last_run_, is_restart, Clocks::Now()));
  if (last_run_.is_empty) {
    const std::string loss = "events are missing here: history.jsonl was empty";
    LOG(WARNING) << runtime::DetailLine("history.lost", loss);
    tell_({"history.lost", loss, 0});
  }
  TidyAndTell();
  touch_.Repeat(kTouchEveryMs, [this] {
    if (is_untidy_) TidyAndTell();
    Write();
  });
  before_sleep_.Open(this, uv_prepare_init, folder_.loop());  // it cannot fail
  uv_unref(before_sleep_.base());
  uv_prepare_start(before_sleep_.get(), [](uv_prepare_t* handle) {
    static_cast<HistoryKeeper*>(handle->data)->LookAtClocks();
  });
}

absl::StatusOr<size_t> HistoryKeeper::Tidy() {
  absl::StatusOr<size_t> damaged = file_.Tidy(Clocks::Now().wall_us);
  // This reads the whole file. Without the call, the heap would keep some megabytes.
  malloc_trim(0);
  return damaged;
}

void HistoryKeeper::TidyAndTell() {
  is_untidy_ = false;
  folder_.Run([this] { return Tidy(); },
              [this](const absl::StatusOr<size_t>& damaged) {
                is_untidy_ = !damaged.ok();
                TellOfLoss(damaged.value_or(0), "the file was damaged");
              });
}

void HistoryKeeper::LookAtClocks() {
  const Clocks now = Clocks::Now();
  for (const api::SelfEvent& event : run_watch_.Look(now, due_us_)) tell_(event);
  const auto touch_in_us = static_cast<int64_t>(touch_.due_in_ms()) * 1000;
  due_us_ = std::min(next_deadline_().micros(), now.running_us + touch_in_us);
}

void HistoryKeeper::TellOfLoss(size_t events, const std::string& why) {
  if (events == 0) return;
  tell_({"history.lost",
         events == 1 ? "1 event is missing here: " + why
                     : absl::StrCat(events, " events are missing here: ", why),
         0});
}

void HistoryKeeper::Add(const api::StreamEvent& event) {
  if (waiting_.size() + event.data.size() > kWaitingBytesMax) {
    ++lost_;
    return;
  }
  waiting_.append(event.data).push_back('\n');
  // After an error, the next try comes with the next touch.
  if (status_.ok()) Write();
}

void HistoryKeeper::Write() {
  if (std::exchange(is_writing_, true)) return;
  writing_ = std::exchange(waiting_, {});
  // A touch repeats a sync that has failed, but does not bring a planned one forward.
  const bool is_retry = writing_.empty() && !sync_.is_active();
  const bool with_sync = std::exchange(is_sync_due_, false) || is_retry;
  const auto write = [this, with_sync] {
    absl::Status status = writing_.empty() ? file_.Touch() : file_.Append(writing_);
    is_appended_ = status.ok();
    if (is_appended_ && file_.is_full()) status = Tidy().status();
    if (with_sync) status.Update(file_.Sync());
    return status;
  };
  folder_.Write(member::FolderWriter::kHistory, write, [this, with_sync](const auto& status) {
    if (is_appended_ && !writing_.empty() && !with_sync && !sync_.is_active()) {
      sync_.Start(sync_ms_, [this] { WriteAndSync(); });
    }
    EndWrite(status);
  });
}

void HistoryKeeper::WriteAndSync() {
  sync_.Stop();
  is_sync_due_ = true;
  Write();
}

void HistoryKeeper::EndWrite(const absl::Status& status) {
  is_writing_ = false;
  const absl::Status before = std::exchange(status_, status);
  const std::string written = std::exchange(writing_, {});
  const bool is_appended = is_appended_;  // the next job writes that field
  if (!is_appended) waiting_.insert(0, written);
  if (is_sync_due_ || (status.ok() && !waiting_.empty())) Write();
  if (!is_appended) return;
  TellOfLoss(std::exchange(lost_, 0), before.ok()
                                          ? "events arrived faster than they could be written"
                                          : std::string(before.message()));
}

void HistoryKeeper::Read(api::HistoryQuery query, Done done) {
  const int64_t oldest_us = Clocks::Now().wall_us - HistoryFile::kMemory.micros();
  query.since_us = std::max(query.since_us, oldest_us);
  const auto search = std::make_shared<HistorySearch>(std::move(query));
  const auto add_unwritten = [this, search, done = std::move(done)](const absl::Status& read) {
    if (!read.ok()) return done(read);
    // A job also searches what is not on disk yet.
    folder_.Run([search, rest = writing_ + waiting_] { return search->Finish(rest); }, done);
  };
  folder_.Run([this, search] { return file_.Read(search.get()); }, add_unwritten);
}

}  // namespace muster::agent
