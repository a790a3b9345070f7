#include "src/agent/history/history_keeper.h"

#include <malloc.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace muster::agent {

HistoryKeeper::HistoryKeeper(const Options& options)
    : watch_(*options.watch),
      file_(options.folder),
      last_run_(file_.ReadEnd()),
      pool_(options.loop),
      tick_(options.loop, runtime::Timer::kBackground),
      limit_(options.loop),
      run_watch_(Clocks::Now()) {}

void HistoryKeeper::Start(bool is_restart, std::function<void(const api::SelfEvent&)> tell) {
  tell_ = std::move(tell);
  tell_(RunWatch::Started(last_run_, is_restart, Clocks::Now()));
  const auto damaged = std::make_shared<absl::StatusOr<size_t>>(0);
  pool_.Push([this, damaged] { *damaged = Tidy(); },
             [this, damaged] {
               if (damaged->ok() && **damaged > 0) TellOfLoss(**damaged, "the file was damaged");
             });
  tick_.Repeat(RunWatch::kLookEveryMs, [this] { Tick(); });
}

absl::StatusOr<size_t> HistoryKeeper::Tidy() {
  absl::StatusOr<size_t> damaged = file_.Tidy(Clocks::Now().wall_us);
  // This reads the whole file. Without the call, the heap would keep some megabytes.
  malloc_trim(0);
  return damaged;
}

void HistoryKeeper::Tick() {
  for (const api::SelfEvent& event : run_watch_.Look(Clocks::Now())) tell_(event);
  const uint64_t now_ms = tick_.now_ms();
  if (is_writing_ || now_ms < touched_ms_ + kTouchEveryMs) return;
  Write();
}

void HistoryKeeper::TellOfLoss(size_t events, const std::string& why) {
  tell_({"history.lost",
         absl::StrCat(events, events == 1 ? " event is" : " events are", " missing here: ", why),
         0});
}

void HistoryKeeper::Add(const api::StreamEvent& event) {
  if (waiting_.size() + event.data.size() > kWaitingBytesMax) {
    ++lost_;
    return;
  }
  waiting_.append(event.data).push_back('\n');
  // After an error, the next try comes with the next touch.
  if (!is_writing_ && status_.ok()) Write();
}

void HistoryKeeper::Write() {
  is_writing_ = true;
  touched_ms_ = tick_.now_ms();
  writing_ = std::exchange(waiting_, {});
  const auto status = std::make_shared<absl::Status>();
  pool_.Push(
      [this, status] {
        *status = writing_.empty() ? file_.Touch() : file_.Append(writing_);
        if (status->ok() && file_.is_full()) *status = Tidy().status();
      },
      [this, status] { EndWrite(*status); });
}

void HistoryKeeper::EndWrite(const absl::Status& status) {
  is_writing_ = false;
  watch_.Note(FolderWatch::kHistory, status);
  const absl::Status before = std::exchange(status_, status);
  const std::string written = std::exchange(writing_, {});
  if (!status.ok()) {
    waiting_.insert(0, written);
    return;
  }
  if (!waiting_.empty()) Write();
  if (lost_ == 0) return;
  TellOfLoss(std::exchange(lost_, 0),
             before.ok() ? "too many at once" : std::string(before.message()));
}

void HistoryKeeper::Read(api::HistoryQuery query, Done done) {
  const int64_t oldest_us = Clocks::Now().wall_us - HistoryFile::kMemory.micros();
  query.since_us = std::max(query.since_us, oldest_us);
  const auto search = std::make_shared<HistorySearch>(std::move(query));
  const auto status = std::make_shared<absl::Status>();
  pool_.Push([this, search, status] { *status = file_.Read(search.get()); },
             [this, search, status, done = std::move(done)] {
               if (!status->ok()) {
                 done(*status);
                 return;
               }
               // The pool also searches what is not on disk yet.
               pool_.Push([search, rest = writing_ + waiting_] { search->TakeAll(rest); },
                          [search, done] { done(search->TakeFound()); });
             });
}

void HistoryKeeper::Flush(std::function<void()> flushed) {
  Drain(kFlushMs, [flushed = std::move(flushed)](bool) { flushed(); });
}

void HistoryKeeper::Close(std::function<void(bool clean)> closed) {
  tick_.Close();
  Drain(kCloseMs, [this, closed = std::move(closed)](bool clean) {
    if (!clean) return closed(false);
    limit_.Close([closed] { closed(true); });
  });
}

void HistoryKeeper::Drain(uint64_t limit_ms, std::function<void(bool clean)> done) {
  const auto drained = std::make_shared<std::function<void(bool)>>(std::move(done));
  const auto end = [drained](bool clean) {
    if (const auto once = std::exchange(*drained, nullptr)) once(clean);
  };
  limit_.Start(limit_ms, [end] { end(false); });
  if (!is_writing_) Write();
  // The pool works in order. The first piece ends after the present batch, which then begins the
  // last one.
  pool_.Push([] {}, [this, end] { pool_.Push([] {}, [end] { end(true); }); });
}

}  // namespace muster::agent
