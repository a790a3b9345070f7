#include "src/agent/handlers/handler_tries.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <unistd.h>

#include <cerrno>
#include <sstream>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/system_error.h"
#include "src/member/common/user_files.h"
#include "src/runtime/event_log.h"

namespace muster::agent {
namespace {

// Each line is "CURSOR PLACE COUNT GIVEN_UP", padded with spaces. No line spans two disk sectors.
constexpr size_t kTriesLineBytes = 128;
constexpr size_t kTriesFileBytesMax = size_t{1} << 20;

absl::Status WriteTriesLines(const std::string& path, const std::map<size_t, std::string>& lines,
                             bool syncs) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
  if (fd < 0) return FileError(errno, path).At("cannot write " + path);
  int error = 0;
  for (const auto& [line, text] : lines) {
    const auto offset = static_cast<off_t>(line * kTriesLineBytes);
    if (pwrite(fd, text.data(), text.size(), offset) < 0) error = errno;
  }
  if (syncs && fdatasync(fd) != 0) error = errno;
  close(fd);
  if (error == 0) return absl::OkStatus();
  return FileError(error, path).At("cannot write " + path);
}

void WarnOfUncountedTries(const absl::Status& status) {
  LOG(WARNING) << runtime::DetailLine(
      "handler.tries", "cannot record the number of handler attempts: " + Error::Of(status).Line());
}

}  // namespace

std::map<std::string, HandlerTries::Record> HandlerTries::Load(
    const std::set<std::string>& cursors) {
  std::map<std::string, Record> records;
  if (folder_ == nullptr || cursors.empty()) return records;
  const absl::StatusOr<std::string> file = member::ReadSmallFile(path(), kTriesFileBytesMax);
  if (!file.ok() && !Error::Of(file.status()).Is(errors::kNoSuchFile)) {
    WarnOfUncountedTries(file.status());
  }
  const std::string text = file.value_or("");
  for (size_t line = 0; line < text.size() / kTriesLineBytes; ++line) {
    std::istringstream words(text.substr(line * kTriesLineBytes, kTriesLineBytes));
    std::string cursor, place, given_up;
    int count = 0;
    if (!(words >> cursor >> place >> count >> given_up) || !cursors.contains(cursor)) continue;
    if (count < 0 || !line_of_.emplace(cursor, line).second) continue;
    records[cursor] = {Sequence::FromString(place).value_or(Sequence()), count,
                       Sequence::FromString(given_up).value_or(Sequence())};
  }
  return records;
}

size_t HandlerTries::LineFor(const std::string& cursor) {
  if (const auto known = line_of_.find(cursor); known != line_of_.end()) return known->second;
  std::set<size_t> used;
  for (const auto& [other, line] : line_of_) used.insert(line);
  size_t line = 0;
  while (used.contains(line)) ++line;
  return line_of_[cursor] = line;
}

void HandlerTries::Save(const std::string& cursor, const Record& record) {
  if (folder_ == nullptr) return;
  std::string text = absl::StrCat(cursor, " ", record.place.ToString(), " ", record.count, " ",
                                  record.given_up.ToString());
  text.resize(kTriesLineBytes - 1, ' ');
  unwritten_[LineFor(cursor)] = text + "\n";
  if (!is_writing_) WriteNext();
}

void HandlerTries::WriteNext() {
  is_writing_ = true;
  // Only the first write of each line is synced. A retried event is the first one after a start, so
  // that suffices to count the attempts of a handler that crashes the whole host.
  bool syncs = false;
  for (const auto& [line, text] : unwritten_) syncs = synced_.insert(line).second || syncs;
  folder_->Run([path = path(), lines = std::exchange(unwritten_, {}),
                syncs] { return WriteTriesLines(path, lines, syncs); },
               [this](const absl::Status& written) { EndWrite(written); },
               runtime::Worker::kUrgent);
}

void HandlerTries::EndWrite(const absl::Status& written) {
  is_writing_ = false;
  if (!std::exchange(is_failing_, !written.ok()) && is_failing_) WarnOfUncountedTries(written);
  if (!unwritten_.empty()) return WriteNext();
  is_late_ = false;
  RunSavedCallbacks();
}

void HandlerTries::WhenSaved(std::function<void()> then) {
  if (!is_writing_ || is_late_) return then();
  waiting_.push_back(std::move(then));
  if (patience_.is_active()) return;
  patience_.Start(kPatienceMs, [this] {
    is_late_ = true;
    RunSavedCallbacks();
  });
}

void HandlerTries::RunSavedCallbacks() {
  patience_.Stop();
  for (const std::function<void()>& then : std::exchange(waiting_, {})) then();
}

}  // namespace muster::agent
