#include "src/runtime/log_writer.h"

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"

namespace muster::runtime {
namespace {

constexpr size_t kStackBytes = size_t{256} * 1024;

uint64_t CountLines(std::string_view text) {
  return static_cast<uint64_t>(std::count(text.begin(), text.end(), '\n'));
}

// As many whole lines as a pipe takes at once, so that other writers cannot get between them.
std::string_view FirstPart(std::string_view lines) {
  if (lines.size() <= PIPE_BUF) return lines;
  const size_t newline = lines.rfind('\n', PIPE_BUF - 1);
  return lines.substr(0, newline == std::string_view::npos ? PIPE_BUF : newline + 1);
}

std::string (*format_line)(const std::string& fields) = [](const std::string& fields) {
  return fields + "\n";
};

}  // namespace

void LogWriter::SetFormat(std::string (*format)(const std::string& fields)) {
  format_line = format;
}

LogWriter& LogWriter::StandardError() {
  static auto* const writer = new LogWriter(STDERR_FILENO);
  return *writer;
}

void LogWriter::Write(std::string_view lines) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const bool has_room = waiting_.empty() || waiting_.size() + lines.size() <= kWaitingBytesMax;
  // After a dropped line the next ones are dropped, too, so that there is only one gap to report.
  if (dropped_ == 0 && has_room) {
    waiting_ += lines;
  } else {
    dropped_ += CountLines(lines);
  }
  StartThread();
}

void LogWriter::SwitchTo(std::function<int()> open) {
  const std::lock_guard<std::mutex> lock(mutex_);
  open_ = std::move(open);
  StartThread();
}

// If the system gives us no thread, the next line tries again.
void LogWriter::StartThread() {
  if (is_writing_) return;
  constexpr uv_thread_options_t kOptions = {UV_THREAD_HAS_STACK_SIZE, kStackBytes};
  const auto run = [](void* writer) { static_cast<LogWriter*>(writer)->Run(); };
  uv_thread_t thread;
  if (uv_thread_create_ex(&thread, &kOptions, run, this) != 0) return;
  pthread_detach(thread);
  is_writing_ = true;
}

void LogWriter::Run() {
  std::unique_lock<std::mutex> lock(mutex_);
  while (!waiting_.empty() || open_ != nullptr) {
    const std::function<int()> open = std::exchange(open_, nullptr);
    std::string lines = std::exchange(waiting_, std::string());
    const uint64_t dropped = std::exchange(dropped_, 0);
    lock.unlock();
    if (const int fd = open != nullptr ? open() : -1; fd >= 0) close(std::exchange(fd_, fd));
    WriteOut(std::move(lines), dropped);
    lock.lock();
  }
  is_writing_ = false;
}

void LogWriter::WriteOut(std::string lines, uint64_t dropped) {
  TellLost();
  for (std::string_view rest = lines; !rest.empty();) {
    const std::string_view part = FirstPart(rest);
    if (!WriteAll(part)) lost_ += CountLines(part);
    rest.remove_prefix(part.size());
  }
  lost_ += dropped;
  TellLost();
}

void LogWriter::TellLost() {
  if (lost_ == 0) return;
  const std::string line =
      format_line(absl::StrCat("event=log.dropped lines=", lost_,
                               " detail=\"these log lines could not be written in time\""));
  if (WriteAll(line)) lost_ = 0;
}

bool LogWriter::WriteAll(std::string_view text) const {
  while (!text.empty()) {
    const ssize_t size = write(fd_, text.data(), text.size());
    if (size > 0) {
      text.remove_prefix(static_cast<size_t>(size));
    } else if (size < 0 && errno == EAGAIN) {  // another program has made it non-blocking
      pollfd end = {fd_, POLLOUT, 0};
      poll(&end, 1, -1);
    } else if (size == 0 || errno != EINTR) {
      return false;
    }
  }
  return true;
}

}  // namespace muster::runtime
