#include "src/member/common/folder_writer.h"

#include <poll.h>
#include <sys/stat.h>

#include <algorithm>

#include "absl/strings/str_split.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/runtime/event_log.h"
#include "src/runtime/loop/clock.h"
#include "src/store/disk/durable_file.h"

namespace muster::member {

// ---- FolderWriter ----

FolderWriter::FolderWriter(uv_loop_t* loop, std::string path)
    : loop_(loop), worker_(loop), patience_(loop) {
  state_.path = std::move(path);
}

runtime::Worker::Rank FolderWriter::RankOf(File file) {
  const bool is_urgent = file == kIdentity || file == kEvents || file == kServices;
  return is_urgent ? runtime::Worker::kUrgent : runtime::Worker::kNormal;
}

void FolderWriter::Write(File file, Job write, Done done) {
  const auto end = [this, file, done = std::move(done)](const absl::Status& written) {
    Note(file, written);
    done(written);
  };
  Run(std::move(write), end, RankOf(file));
}

bool FolderWriter::AwaitJob(std::function<void()> work) {
  if (!wait_limit_ms_) {
    work();
    return true;
  }
  const bool is_behind_hang = has_await_ended_ != nullptr && !*has_await_ended_;
  has_await_ended_ = std::make_shared<std::atomic<bool>>(false);
  const auto run = [has_ended = has_await_ended_, work = std::move(work)] {
    work();
    *has_ended = true;
  };
  worker_.Push(
      run, [] {}, runtime::Worker::kUrgent);
  if (is_behind_hang) return false;
  const Duration patience = Duration::Millis(static_cast<int64_t>(*wait_limit_ms_));
  TimePoint moved = runtime::MonotonicNow();
  for (Duration used; !*has_await_ended_; poll(nullptr, 0, 1)) {
    const Duration before = std::exchange(used, worker_.cpu_time());
    if (used != before) moved = runtime::MonotonicNow();
    if (runtime::MonotonicNow() - moved > patience) return false;
  }
  return true;
}

void FolderWriter::Save(File file, Done done) {
  savers_.push_back(
      std::make_shared<Saver>(Saver{file, late_saves_.now_ms() + kSaveMs, std::move(done)}));
  // Two rounds, because a file that is being written starts its next batch only after that write.
  Hurry(savers_.back(), 2);
  if (savers_.size() == 1) EndLateSaves();
}

void FolderWriter::Hurry(const std::shared_ptr<Saver>& saver, int rounds) {
  if (hurry_[saver->file]) hurry_[saver->file]();
  const auto go_on = [this, saver, rounds] {
    if (saver->done == nullptr) return;
    if (rounds > 1) return Hurry(saver, rounds - 1);
    std::exchange(saver->done, nullptr)(outcomes_[saver->file]);
    EndLateSaves();
  };
  worker_.Push([] {}, go_on, RankOf(saver->file));
}

void FolderWriter::EndLateSaves() {
  while (!savers_.empty()) {
    const std::shared_ptr<Saver> saver = savers_.front();
    const uint64_t now_ms = late_saves_.now_ms();
    if (saver->done != nullptr && now_ms < saver->until_ms) {
      return late_saves_.Start(saver->until_ms - now_ms, [this] { EndLateSaves(); });
    }
    savers_.pop_front();
    if (saver->done == nullptr) continue;
    std::exchange(saver->done, nullptr)(Error(errors::kDiskHangs, "the disk is not responding"));
  }
  late_saves_.Stop();
}

void FolderWriter::Note(File file, const absl::Status& written) {
  outcomes_[file] = written;
  const auto failed = std::ranges::find_if_not(outcomes_, &absl::Status::ok);
  const bool was_failing = !state_.error.ok();
  const bool is_failing = failed != outcomes_.end();
  state_.error = is_failing ? Error::Of(*failed) : Error();
  if (was_failing == is_failing) return;
  state_.since = runtime::MonotonicNow();
  runtime::LogLine line;
  line.Add("event", is_failing ? "data_folder.failed" : "data_folder.recovered")
      .Add("folder", state_.path);
  if (is_failing) {
    runtime::LogWarning(line.Add("error", state_.error.Line()).text());
  } else {
    runtime::LogInfo(line.text());
  }
}

void FolderWriter::Flush(std::function<void(bool clean)> flushed, uint64_t patience_ms) {
  patience_ms_ = patience_ms;
  flushed_ = std::move(flushed);
  ++flushes_;
  // Two rounds, for the same reason as in Save().
  HurryAll(2);
}

// Round 0 only waits, because a finished write can queue one more job to close its file.
void FolderWriter::HurryAll(int rounds) {
  for (const std::function<void()>& hurry : hurry_) {
    if (hurry && rounds > 0) hurry();
  }
  FinishRound(rounds);
}

void FolderWriter::FinishRound(int rounds) {
  WaitForDisk();
  // The empty job is a barrier: it completes after all jobs that are already queued.
  worker_.Push([] {},
               [this, rounds, flush = flushes_] {
                 if (!flushed_ || flush != flushes_) return;
                 for (size_t file = 0; file < kFiles; ++file) {
                   if (!is_unfinished_[file]) continue;
                   hurry_[file]();
                   return FinishRound(rounds);
                 }
                 if (rounds > 0) return HurryAll(rounds - 1);
                 patience_.Stop();
                 std::exchange(flushed_, nullptr)(true);
               });
}

void FolderWriter::WaitForDisk() {
  patience_.Start(patience_ms_, [this, before = worker_.cpu_time()] {
    // A large file can take longer than the timeout to encode. A thread that waits for a hung disk
    // may wake up now and then, but uses almost no CPU time.
    const Duration busy = Duration::Millis(static_cast<int64_t>(patience_ms_)) / 20;
    if (worker_.cpu_time() - before > busy) return WaitForDisk();
    std::exchange(flushed_, nullptr)(false);
  });
}

// ---- KeptFile ----

KeptFile::KeptFile(FolderWriter* folder, FolderWriter::File file,
                   std::function<FolderWriter::Job()> snapshot)
    : folder_(*folder),
      file_(file),
      snapshot_(std::move(snapshot)),
      timer_(folder->loop(), runtime::Timer::kBackground) {
  folder_.OnFlush(file, [this] {
    if (due_ms_ != kSaved) Write();
  });
}

void KeptFile::Save(uint64_t within_ms) {
  if (folder_.path().empty()) return;
  due_ms_ = std::min(due_ms_, timer_.now_ms() + within_ms);
  Plan();
}

uint64_t KeptFile::DelayFor(size_t members) const {
  constexpr uint64_t kBurstMs = 1000;
  constexpr size_t kMembersPerPause = 1000;
  const uint64_t now_ms = timer_.now_ms();
  const uint64_t pause_ms = kPauseMs * std::max<size_t>(1, members / kMembersPerPause);
  return std::max(now_ms + kBurstMs, written_ms_ + pause_ms) - now_ms;
}

void KeptFile::Plan() {
  if (due_ms_ == kSaved || writes_ > 0) return;
  const uint64_t now_ms = timer_.now_ms();
  if (due_ms_ <= now_ms) return Write();
  timer_.Start(due_ms_ - now_ms, [this] { Plan(); });
}

void KeptFile::Write(FolderWriter::Done done) {
  if (folder_.path().empty()) return done ? done(absl::OkStatus()) : void();
  ++writes_;
  timer_.Stop();
  due_ms_ = kSaved;
  written_ms_ = timer_.now_ms();
  folder_.Write(file_, snapshot_(), [this, done = std::move(done)](const absl::Status& written) {
    --writes_;
    if (!written.ok()) due_ms_ = timer_.now_ms() + kPauseMs;
    Plan();
    if (done) done(written);
  });
  // A long list is written in pieces, and each snapshot requests the next piece with Save(0).
  folder_.SetUnfinished(file_, due_ms_ <= timer_.now_ms());
}

absl::StatusOr<SavedLines> ReadSavedLines(const std::string& path) {
  struct stat info {};
  const size_t size = stat(path.c_str(), &info) == 0 ? static_cast<size_t>(info.st_size) : 0;
  MUSTER_ASSIGN_OR_RETURN(const std::optional<std::string> text, store::ReadSmallFile(path, size));
  return SavedLines{absl::StrSplit(text.value_or(""), '\n', absl::SkipWhitespace()),
                    info.st_mtime * 1'000'000};
}

}  // namespace muster::member
