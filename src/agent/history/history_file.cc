#include "src/agent/history/history_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <fstream>
#include <iterator>
#include <optional>
#include <utility>

#include "src/api/offer/event_filter.h"
#include "src/api/schema/json.h"
#include "src/base/status_macros.h"
#include "src/runtime/loop/worker.h"
#include "src/store/disk/durable_file.h"

namespace muster::agent {
namespace {

// Longer lines are damaged. The longest event has a few KiB.
constexpr size_t kLineMax = size_t{64} * 1024;

// What this version writes, it can read.
bool IsOfLaterVersion(const std::string& line) {
  const absl::StatusOr<api::Json> json = api::ParseJson(line);
  return json.ok() && json->is_object() && !json->empty();
}

bool IsOfService(const api::StreamEvent& event) { return !event.service.empty(); }

// Removes all events of services but the newest `kept`.
void DropOldServices(std::deque<api::StreamEvent>* events, size_t kept) {
  Sequence oldest;
  for (auto event = events->rbegin(); event != events->rend() && kept > 0; ++event) {
    if (!IsOfService(*event)) continue;
    oldest = event->place;
    --kept;
  }
  std::erase_if(*events, [&oldest](const api::StreamEvent& event) {
    return IsOfService(event) && event.place < oldest;
  });
}

// For a file or a folder. A missing one has nothing to sync, and some file systems cannot do it.
absl::Status SyncPath(const std::string& path) {
  const store::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  const bool is_synced = file.get() >= 0 && fsync(file.get()) == 0;
  if (is_synced || errno == ENOENT || errno == EINVAL) return absl::OkStatus();
  return store::FileError("sync", path, errno);
}

// Reads the lines of a file from an offset, in pieces.
class LineReader {
 public:
  LineReader(const std::string& path, int64_t offset) : file_(path), offset_(offset) {
    file_.seekg(offset);
  }
  // The line without its end; a line that is too long is empty. False at the end of the file.
  bool Next(std::string* line) {
    runtime::Worker::GiveWay();
    line->clear();
    bool is_too_long = false;
    for (int c = file_.rdbuf()->sbumpc(); c != std::char_traits<char>::eof();
         c = file_.rdbuf()->sbumpc()) {
      ++offset_;
      if (c == '\n') {
        if (is_too_long) line->clear();
        return true;
      }
      is_too_long = is_too_long || line->size() >= kLineMax;
      if (!is_too_long) line->push_back(static_cast<char>(c));
    }
    return !line->empty();
  }
  int64_t offset() const { return offset_; }
  std::vector<std::string> LinesOf(const HistoryIndex::Span& span) {
    if (span.begin != offset_) file_.seekg(offset_ = span.begin);
    std::vector<std::string> lines;
    for (std::string line; offset_ < span.end && Next(&line);) lines.push_back(line);
    return lines;
  }

 private:
  std::ifstream file_;
  int64_t offset_;
};

}  // namespace

HistoryFile::End HistoryFile::ReadEnd() const {
  End end;
  struct stat info {};
  if (stat(path_.c_str(), &info) != 0) return end;
  end.is_empty = info.st_size == 0;
  end.touched_us = info.st_mtim.tv_sec * int64_t{1'000'000} + info.st_mtim.tv_nsec / 1000;
  LineReader lines(path_, std::max<int64_t>(0, info.st_size - static_cast<int64_t>(kLineMax)));
  for (std::string line; lines.Next(&line);) {
    if (std::optional<api::StreamEvent> event = api::ReadStreamEvent(line))
      end.event = std::move(event);
  }
  return end;
}

absl::Status HistoryFile::Append(std::string_view lines) {
  const int fd = open(path_.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (fd < 0) return store::FileError("open", path_, errno);
  const store::Descriptor file(fd);
  CheckIndex(fd);
  const off_t size = lseek(fd, 0, SEEK_END);
  char last = '\n';
  // The last run may have left half a line.
  const bool is_torn = size > 0 && pread(fd, &last, 1, size - 1) == 1 && last != '\n';
  absl::Status written = store::WriteAll(fd, path_, std::string(is_torn ? "\n" : "").append(lines));
  if (written.ok()) {
    is_synced_ = false;
    if (size == 0) is_name_synced_ = false;
    lines_ += static_cast<size_t>(std::count(lines.begin(), lines.end(), '\n'));
  } else {
    // If this fails, too, some lines will be there twice.
    [[maybe_unused]] const int truncated = ftruncate(fd, size);
  }
  return written;
}

absl::Status HistoryFile::Sync() {
  if (!is_synced_) MUSTER_RETURN_IF_ERROR(SyncPath(path_));
  is_synced_ = true;
  if (!is_name_synced_) MUSTER_RETURN_IF_ERROR(SyncPath(path_.substr(0, path_.rfind('/') + 1)));
  is_name_synced_ = true;
  return absl::OkStatus();
}

absl::Status HistoryFile::Touch() {
  if (utimensat(AT_FDCWD, path_.c_str(), nullptr, AT_SYMLINK_NOFOLLOW) == 0) return {};
  return errno == ENOENT ? Append("") : store::FileError("write", path_, errno);
}

absl::StatusOr<size_t> HistoryFile::Tidy(int64_t now_us) {
  std::deque<api::StreamEvent> events;
  size_t damaged = 0;
  size_t lines_before = 0;
  LineReader lines(path_, 0);
  for (std::string line; lines.Next(&line); ++lines_before) {
    std::optional<api::StreamEvent> event = api::ReadStreamEvent(line);
    if (!event && IsOfLaterVersion(line)) {
      // It stays as long as the event before it.
      event = events.empty() ? api::StreamEvent() : events.back();
      event->data = line;
    }
    if (event) {
      events.push_back(*std::move(event));
    } else {
      ++damaged;
    }
  }
  // An entry from the time of a wrong clock does not keep the later ones from staying.
  while (!events.empty() && events.front().time_us < now_us - kMemory.micros()) events.pop_front();
  const bool cuts = events.size() > entries_max_;
  if (cuts) {
    // Some room, so that not each new entry costs a new file.
    const size_t kept = entries_max_ - entries_max_ / 10;
    std::erase_if(events, [](const auto& event) { return event.type == "member.joined"; });
    // A program that fails again and again must not push out what happened to the members.
    DropOldServices(&events, kept / 2);
    if (events.size() > kept) events.erase(events.begin(), events.end() - kept);
  }
  lines_ = lines_before;
  index_ = {};
  if (events.size() != lines_before) {
    std::string text;
    for (const api::StreamEvent& event : events) text.append(event.data).push_back('\n');
    MUSTER_RETURN_IF_ERROR(store::ReplaceDurably(path_, text));
  }
  was_cut_ |= cuts;
  lines_ = events.size();
  struct stat info {};
  if (stat(path_.c_str(), &info) != 0) return damaged;
  indexed_inode_ = info.st_ino;
  for (const api::StreamEvent& event : events) {
    index_.Add(index_.end() + std::ssize(event.data) + 1, &event);
  }
  return damaged;
}

void HistoryFile::CheckIndex(int fd) {
  struct stat info {};
  if (fstat(fd, &info) != 0 || info.st_ino != indexed_inode_ || info.st_size < index_.end()) {
    index_ = {};
  }
  indexed_inode_ = info.st_ino;
}

absl::Status HistoryFile::Read(HistorySearch* search) {
  const int fd = open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
  if (fd < 0) return errno == ENOENT ? absl::OkStatus() : store::FileError("read", path_, errno);
  CheckIndex(fd);
  close(fd);
  LineReader reader(path_, index_.end());
  for (std::string line; reader.Next(&line); ++lines_read_) {
    const std::optional<api::StreamEvent> event = api::ReadStreamEvent(line);
    index_.Add(reader.offset(), event ? &*event : nullptr);
  }
  const bool is_backwards = search->query().wants_last;
  std::vector<HistoryIndex::Span> spans = index_.Find(search->query());
  if (is_backwards) std::reverse(spans.begin(), spans.end());
  for (const HistoryIndex::Span& span : spans) {
    if (search->is_complete()) break;
    std::vector<std::string> lines = reader.LinesOf(span);
    lines_read_ += lines.size();
    if (is_backwards) std::reverse(lines.begin(), lines.end());
    for (const std::string& line : lines) search->Take(line);
  }
  return absl::OkStatus();
}

std::optional<api::StreamEvent> HistorySearch::Select(std::string_view line) const {
  if (api::ReadPlace(line) <= query_.after) return std::nullopt;
  std::optional<api::StreamEvent> event = api::ReadStreamEvent(line);
  const bool is_wanted = event && event->place > query_.after &&
                         event->time_us >= query_.since_us && event->time_us <= query_.until_us &&
                         query_.filter.Matches(*event);
  if (!is_wanted) return std::nullopt;
  api::AddMissingPhase(&*event);
  return event;
}

void HistorySearch::Take(std::string_view line) {
  if (is_complete()) return;
  if (std::optional<api::StreamEvent> event = Select(line)) {
    found_.insert(query_.wants_last ? found_.begin() : found_.end(), *std::move(event));
  }
}

std::vector<api::StreamEvent> HistorySearch::Finish(std::string_view text) {
  while (!text.empty() && (query_.wants_last || !is_complete())) {
    runtime::Worker::GiveWay();
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (std::optional<api::StreamEvent> event = Select(line)) found_.push_back(*std::move(event));
    if (found_.size() > query_.max) found_.pop_front();
  }
  return {std::make_move_iterator(found_.begin()), std::make_move_iterator(found_.end())};
}

}  // namespace muster::agent
