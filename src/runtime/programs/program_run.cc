#include "src/runtime/programs/program_run.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/strings.h"

namespace muster::runtime {
namespace {

// The end of the output, for the log.
constexpr size_t kKeptBytesMax = 500;

// What Linux grants without privileges.
constexpr size_t kPipeBytesMax = size_t{1} << 20;

ProgramRun* Self(void* data) { return static_cast<ProgramRun*>(data); }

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
  output_bytes_ = 0;
  remind_ = nullptr;
  timeout_ = timeout;
  process_.data = this;
  if (const int error = Spawn(loop, run, input); error != 0) {
    result_.start_error = -error;
    Finish(absl::StrCat("it did not start: ", uv_strerror(error)));
    return;
  }
  end_ms_ = uv_now(loop) + static_cast<uint64_t>(timeout.millis_ceil());
  ticks_.emplace(loop).Repeat(kPauseMs, [this] { Tick(); });
}

int ProgramRun::Spawn(uv_loop_t* loop, const std::vector<std::string>& run, int input) {
  // Without KeepData(), both standard streams go to one pipe.
  int pipe[2] = {-1, -1};
  int error = uv_pipe(pipe, UV_NONBLOCK_PIPE, 0);
  output_fd_ = pipe[0];
  int data[2] = {-1, -1};
  if (error == 0 && data_max_ > 0) error = uv_pipe(data, UV_NONBLOCK_PIPE, 0);
  data_fd_ = data[0];
  // With room for all data, the program does not wait for a tick. The pages of a pipe can be half
  // empty. If this fails, the program only takes longer.
  if (data_fd_ >= 0) {
    fcntl(data_fd_, F_SETPIPE_SZ, static_cast<int>(std::min(2 * data_max_ + 1, kPipeBytesMax)));
  }
  uv_stdio_container_t streams[3] = {};
  const int descriptors[3] = {input, data_max_ > 0 ? data[1] : pipe[1], pipe[1]};
  for (int stream = 0; stream < 3; ++stream) {
    streams[stream].flags = UV_INHERIT_FD;
    streams[stream].data.fd = descriptors[stream];
  }
  std::vector<char*> arguments = PointersTo(run);
  uv_process_options_t options{};
  options.file = run[0].c_str();
  options.args = arguments.data();
  options.flags = UV_PROCESS_DETACHED;  // it leads a group
  options.stdio_count = 3;
  options.stdio = streams;
  options.exit_cb = [](uv_process_t* process, int64_t exit_status, int signal) {
    Self(process->data)->HandleExit(exit_status, signal);
  };
  // It fails only for lack of descriptors. The time limit holds all the same.
  lifeline_.Open(SIGKILL);
  // Without a pipe or an input, this fails as well.
  if (const int spawned = lifeline_.Spawn(loop, &process_, options); error == 0) error = spawned;
  for (const int fd : {pipe[1], data[1], input}) {
    if (fd >= 0) close(fd);
  }
  return error;
}

void ProgramRun::RemindAfter(Duration after, std::function<void()> remind) {
  remind_ms_ = uv_now(process_.loop) + static_cast<uint64_t>(after.millis_ceil());
  remind_ = std::move(remind);
}

void ProgramRun::Kill() {
  if (is_running() && uv_is_active(reinterpret_cast<uv_handle_t*>(&process_)) != 0) {
    kill(-process_.pid, SIGKILL);
  }
}

void ProgramRun::Tick() {
  ReadOutput();
  const uint64_t now_ms = uv_now(process_.loop);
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

void ProgramRun::HandleExit(int64_t exit_status, int signal) {
  ReadOutput();
  if (result_.is_late) {
    Finish(absl::StrCat("it did not end within ", FormatDuration(timeout_), " and was killed"));
  } else if (result_.data.size() > data_max_) {
    Finish(absl::StrCat("it printed more than ", data_max_, " bytes"));
  } else if (signal != 0) {
    Finish(absl::StrCat("signal ", signal));
  } else {
    result_.exit_code = static_cast<int>(exit_status);
    Finish(exit_status == 0 ? "" : absl::StrCat("exit code ", exit_status));
  }
}

void ProgramRun::Finish(std::string problem) {
  result_.problem = std::move(problem);
  lifeline_.Release();
  if (output_fd_ >= 0) close(std::exchange(output_fd_, -1));
  if (data_fd_ >= 0) close(std::exchange(data_fd_, -1));
  ticks_.reset();
  uv_close(reinterpret_cast<uv_handle_t*>(&process_), [](uv_handle_t* handle) {
    ProgramRun* const self = Self(handle->data);
    // `done` can start the next run.
    const Done done = std::exchange(self->done_, nullptr);
    const Result result = std::move(self->result_);
    done(result);
  });
}

}  // namespace muster::runtime
