#include "src/runtime/programs/program_run.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"
#include "src/runtime/programs/descriptors.h"
#include "src/runtime/programs/environment.h"

namespace muster::runtime {
namespace {

// The end of the output, for the log.
constexpr size_t kKeptBytesMax = 500;

// What Linux grants without privileges.
constexpr size_t kPipeBytesMax = size_t{1} << 20;

constexpr uint64_t kReaderStartMsMax = 10'000;

bool HasWriter(int pipe) {
  pollfd state = {pipe, POLLIN, 0};
  return pipe >= 0 && poll(&state, 1, 0) >= 0 && (state.revents & POLLHUP) == 0;
}

// A background job gets SIGPIPE if nothing reads the pipes that it has inherited. This command
// takes over both (`data` can be -1), and leaves a `cat` on each until its last writer is gone. The
// job thus costs this process no descriptor or time, and can outlive it. `cat` ignores SIGTERM, so
// that a job can still print while systemd stops it. A trial run of `cat` provides the exit code.
Child::Order DiscardOutput(int output, int data) {
  const std::vector<std::string> run = {
      "/bin/sh", "-c",
      absl::StrCat("trap '' TERM; cd /; PATH=/bin:$PATH; exec 3<&0 2>/dev/null; "
                   "cat /dev/null >&2 || exit; cat <&3 >&2 &",
                   data >= 0 ? " cat <&1 >&2 &" : "")};
  for (const int pipe : {output, data}) {
    if (pipe >= 0) fcntl(pipe, F_SETFL, 0);  // `cat` needs blocking reads
  }
  return {run[0], run, EnvironmentOfCommand(run), {output, data, -1}};
}

// Warns only at the first of consecutive failures, because a health check repeats.
void CheckReader(const Child::End& end) {
  static std::atomic<bool> had_failed = false;
  const bool has_failed = end.start_error != 0 || end.exit_code != 0 || end.signal != 0;
  if (!had_failed.exchange(has_failed) && has_failed) WarnOfUnreadPipe();
}

}  // namespace

int OpenMemoryFile(std::string_view content) {
  const int file = memfd_create("muster-input", MFD_CLOEXEC);
  while (file >= 0 && !content.empty()) {
    const ssize_t written = write(file, content.data(), content.size());
    if (written <= 0) {
      close(file);
      return -1;
    }
    content.remove_prefix(static_cast<size_t>(written));
  }
  if (file >= 0) lseek(file, 0, SEEK_SET);
  return file;
}

void ProgramRun::Start(uv_loop_t* loop, const std::vector<std::string>& run, int input,
                       Duration timeout, Done done) {
  done_ = std::move(done);
  result_ = Result();
  result_.lacks_datastore = WithholdsDatastore(run);
  output_bytes_ = 0;
  remind_ = nullptr;
  timeout_ = timeout;
  std::vector<std::string> environment = EnvironmentOfCommand(run);
  for (const std::string& variable : variables_) {
    const std::string prefix = variable.substr(0, variable.find('=') + 1);
    std::erase_if(environment, [&](const std::string& each) { return each.starts_with(prefix); });
    environment.push_back(variable);
  }
  Child::Order order = {run[0], run, std::move(environment), {input, -1, -1}};
  order.kills_orphans = kills_orphans_;
  order.error = OpenPipes(&order.streams);
  if (order.error == 0 && input < 0) order.error = EMFILE;
  const auto report = [this] {
    if (output_fd_ >= 0) close(std::exchange(output_fd_, -1));
    if (data_fd_ >= 0) close(std::exchange(data_fd_, -1));
    ticks_.reset();
    // The callback can start the next run.
    const Result result = std::move(result_);
    std::exchange(done_, nullptr)(result);
  };
  child_.Start(loop, std::move(order), [this, loop, report](const Child::End& end) {
    Finish(end);
    const bool has_job = result_.start_error == 0 && (HasWriter(output_fd_) || HasWriter(data_fd_));
    if (!has_job) return report();
    child_.Start(loop, DiscardOutput(std::exchange(output_fd_, -1), std::exchange(data_fd_, -1)),
                 [report, was_killed = end.signal != 0](const Child::End& reader) {
                   if (!was_killed)
                     CheckReader(reader);  // otherwise, its children may just be exiting
                   report();
                 });
    end_ms_ = uv_now(loop) + kReaderStartMsMax;
    ticks_->Repeat(kPauseMs, [this] {
      if (ticks_->now_ms() >= end_ms_) Kill();
    });
  });
  end_ms_ = uv_now(loop) + static_cast<uint64_t>(timeout.millis_ceil());
  ticks_.emplace(loop).Repeat(kPauseMs, [this] { Tick(); });
}

int ProgramRun::OpenPipes(std::array<int, 3>* streams) {
  int ends[2] = {-1, -1};
  if (const int error = uv_pipe(ends, UV_NONBLOCK_PIPE, 0); error != 0) return -error;
  output_fd_ = ends[0];
  // Without KeepData(), both standard streams go to one pipe.
  (*streams)[STDOUT_FILENO] = (*streams)[STDERR_FILENO] = ends[1];
  if (data_max_ == 0) return 0;
  if (const int error = uv_pipe(ends, UV_NONBLOCK_PIPE, 0); error != 0) return -error;
  data_fd_ = ends[0];
  (*streams)[STDOUT_FILENO] = ends[1];
  // With room for all data, the program does not wait for a tick. The pages of a pipe can be half
  // empty. If this fails, the program only takes longer.
  fcntl(data_fd_, F_SETPIPE_SZ, static_cast<int>(std::min(2 * data_max_ + 1, kPipeBytesMax)));
  return 0;
}

void ProgramRun::RemindAfter(Duration after, std::function<void()> remind) {
  remind_ms_ = ticks_->now_ms() + static_cast<uint64_t>(after.millis_ceil());
  remind_ = std::move(remind);
}

void ProgramRun::Tick() {
  ReadOutput();
  const uint64_t now_ms = ticks_->now_ms();
  result_.is_late = now_ms >= end_ms_;
  if (result_.is_late || result_.data.size() > data_max_) return Kill();
  if (remind_ && now_ms >= remind_ms_) std::exchange(remind_, nullptr)();
}

void ProgramRun::ReadOutput() {
  char buffer[64 * 1024];  // the usual size of a pipe
  while (data_fd_ >= 0 && result_.data.size() <= data_max_) {
    const ssize_t got = read(data_fd_, buffer, sizeof buffer);
    if (got <= 0) break;
    result_.data.append(buffer, static_cast<size_t>(got));
  }
  const ssize_t size = read(output_fd_, buffer, sizeof buffer);
  if (size <= 0) return;
  output_bytes_ += static_cast<size_t>(size);
  result_.is_flood = output_bytes_ > kOutputBytesMax;
  std::string& kept = result_.output;
  kept.append(buffer, static_cast<size_t>(size));
  kept.erase(0, kept.size() - std::min(kept.size(), kKeptBytesMax));
}

std::string ProgramRun::ProblemOf(const Child::End& end) const {
  if (result_.is_late) {
    return absl::StrCat("it did not end within ", FormatDuration(timeout_), " and was killed");
  }
  if (result_.start_error != 0) {
    return absl::StrCat("it did not start: ", uv_strerror(-result_.start_error));
  }
  if (result_.data.size() > data_max_) {
    return absl::StrCat("it printed more than ", data_max_, " bytes");
  }
  if (end.signal != 0) return absl::StrCat("signal ", end.signal);
  return end.exit_code == 0 ? "" : absl::StrCat("exit code ", end.exit_code);
}

void ProgramRun::Finish(const Child::End& end) {
  ReadOutput();
  const bool is_flooded = result_.data.size() > data_max_;
  // Output proves that it has started, however early it was killed.
  if (output_bytes_ == 0 && result_.data.empty()) result_.start_error = end.start_error;
  result_.problem = ProblemOf(end);
  if (!result_.is_late && !is_flooded && end.start_error == 0) result_.exit_code = end.exit_code;
}

}  // namespace muster::runtime
