#include "src/agent/common/delayed_writer.h"

#include <sys/stat.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_split.h"
#include "src/base/status_macros.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

constexpr uint64_t kBurstMs = 1000;
constexpr size_t kMembersPerPause = 1000;

absl::Status ReplaceFile(const std::string& path, const std::string& text) {
  const std::string fresh = path + ".new";
  MUSTER_RETURN_IF_ERROR(store::WriteDurably(fresh, text));
  return store::RenameDurably(fresh, path);
}

}  // namespace

DelayedWriter::DelayedWriter(uv_loop_t* loop, std::string path, FolderWatch* watch,
                             FolderWatch::File file)
    : path_(std::move(path)), watch_(*watch), file_(file), pool_(loop), timer_(loop) {}

void DelayedWriter::Save(Snapshot snapshot, uint64_t within_ms) {
  waiting_ = std::move(snapshot);
  due_ms_ = std::min(due_ms_, timer_.now_ms() + within_ms);
  Plan();
}

uint64_t DelayedWriter::DelayFor(size_t members) const {
  const uint64_t now_ms = timer_.now_ms();
  const uint64_t pause_ms = kPauseMs * std::max<size_t>(1, members / kMembersPerPause);
  return std::max(now_ms + kBurstMs, written_ms_ + pause_ms) - now_ms;
}

void DelayedWriter::Plan() {
  if (!waiting_ || is_writing_ || flushed_) return;
  const uint64_t now_ms = timer_.now_ms();
  due_ms_ <= now_ms ? Write() : StartTimer(due_ms_ - now_ms);
}

void DelayedWriter::StartTimer(uint64_t delay_ms) {
  timer_.Start(delay_ms, [this] {
    const auto flushed = std::exchange(flushed_, nullptr);
    if (flushed && waiting_) StartTimer(kPauseMs);  // the agent may go on
    flushed ? flushed(!is_writing_) : Plan();
  });
}

void DelayedWriter::Write() {
  is_writing_ = true;
  due_ms_ = UINT64_MAX;
  written_ms_ = timer_.now_ms();
  const Snapshot snapshot = std::exchange(waiting_, nullptr);
  const auto status = std::make_shared<absl::Status>();
  pool_.Push([path = path_, render = snapshot(), status] { *status = ReplaceFile(path, render()); },
             [this, snapshot, status] {
               if (!status->ok() && !waiting_) waiting_ = snapshot;
               EndWrite(*status);
             });
}

void DelayedWriter::EndWrite(const absl::Status& status) {
  is_writing_ = false;
  watch_.Note(file_, status);
  if (!status.ok()) due_ms_ = timer_.now_ms() + kPauseMs;
  if (!flushed_) return Plan();
  if (waiting_ && status.ok()) return Write();
  StartTimer(0);
}

void DelayedWriter::Flush(std::function<void(bool clean)> done) {
  flushed_ = std::move(done);
  if (waiting_ && !is_writing_) Write();
  StartTimer(is_writing_ ? kPatienceMs : 0);
}

void DelayedWriter::Close(std::function<void(bool clean)> done) {
  Flush([this, done = std::move(done)](bool clean) {
    if (!clean) return done(false);
    timer_.Close([done] { done(true); });
  });
}

absl::StatusOr<SavedLines> ReadSavedLines(const std::string& path) {
  struct stat info {};
  const size_t size = stat(path.c_str(), &info) == 0 ? static_cast<size_t>(info.st_size) : 0;
  const absl::StatusOr<std::optional<std::string>> text = store::ReadSmallFile(path, size);
  if (!text.ok()) return text.status();
  SavedLines saved;
  saved.lines = absl::StrSplit(text->value_or(""), '\n', absl::SkipWhitespace());
  saved.saved_us = info.st_mtime * 1'000'000;
  return saved;
}

}  // namespace muster::agent
