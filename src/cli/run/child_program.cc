#include "src/cli/run/child_program.h"

#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace muster::cli {
namespace {

constexpr uint64_t kWatchReaperMs = 1000;

ChildProgram::End EndOf(int status) {
  if (!WIFSIGNALED(status)) {
    const int code = WEXITSTATUS(status);
    return {code, "exit code " + std::to_string(code)};
  }
  const int number = WTERMSIG(status);
  const char* const name = sigabbrev_np(number);
  return {128 + number, "signal " + std::to_string(number) +
                            (name != nullptr ? " (SIG" + std::string(name) + ")" : "")};
}

}  // namespace

int ChildProgram::Start(uv_loop_t* loop, const Application& application, Hooks hooks) {
  hooks_ = std::move(hooks);
  print_ = application.print;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return errno;
  const pid_t parent = getpid();
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  reaper_ = fork();
  if (reaper_ == 0) {
    close(ends[0]);
    RunReaper(application, parent, ends[1]);
  }
  ReaperReport report = {ReaperReport::kStartFailed, reaper_ < 0 ? errno : ECHILD};
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  close(ends[1]);
  channel_ = ends[0];
  while (recv(channel_, &report, sizeof report, 0) < 0 && errno == EINTR) {
  }
  const int error = report.kind == ReaperReport::kStartFailed
                        ? report.value
                        : -poll_.Open(this, uv_poll_init, loop, channel_);
  if (error != 0) {
    CloseChannel();
    return error;
  }
  process_ = report.value;
  uv_poll_start(poll_.get(), UV_READABLE, [](uv_poll_t* poll, int, int) {
    static_cast<ChildProgram*>(poll->data)->ReadReports();
  });
  watch_.emplace(loop).Repeat(kWatchReaperMs, [this] { ResumeReaper(); });
  return 0;
}

void ChildProgram::ResumeReaper() const {
  siginfo_t paused{};
  waitid(P_PID, static_cast<id_t>(reaper_), &paused, WSTOPPED | WNOHANG);
  if (paused.si_pid == 0) return;
  kill(reaper_, SIGCONT);
  print_(
      "warning: resuming run-reaper, which cannot forward SIGSTOP; to pause the application, "
      "run 'kill -STOP " +
      std::to_string(process_) + "'");
}

void ChildProgram::ReadReports() {
  ReaperReport report;
  for (ssize_t size = 0; (size = recv(channel_, &report, sizeof report, MSG_DONTWAIT)) != 0;) {
    // The reaper has exited without reading a request. Its last reports follow this error.
    if (size < 0 && errno == ECONNRESET) continue;
    if (size < 0) return;
    if (report.kind == ReaperReport::kSupervising) process_ = report.value;
    if (report.kind == ReaperReport::kSignalled) hooks_.signalled(report.value);
    if (report.kind == ReaperReport::kExited) hooks_.exited(end_.emplace(EndOf(report.value)));
  }
  const int status = CloseChannel();
  if (!end_) {
    // The reaper cannot forward SIGKILL itself.
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL) kill(process_, SIGKILL);
    hooks_.exited(end_.emplace(EndOf(status)));
  }
  hooks_.finished(*end_);
}

int ChildProgram::CloseChannel() {
  poll_.Close();
  if (watch_) watch_->Close();
  close(std::exchange(channel_, -1));
  int status = SIGKILL;  // stays if SIGCHLD is ignored
  while (reaper_ > 0 && waitpid(reaper_, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

// The key can have ended the command already.
bool ChildProgram::SharesTerminal() const {
  const pid_t group = end_ ? -1 : getpgid(process_);
  return group < 0 || group == getpgrp();
}

void ChildProgram::Request(ReaperRequest::Kind kind, int signal) const {
  const ReaperRequest request = {kind, signal};
  if (!is_running()) return;
  ResumeReaper();
  send(channel_, &request, sizeof request, MSG_NOSIGNAL);
}

int SignalInbox::Start(uv_loop_t* loop, std::function<void(const Signal& signal)> on_signal) {
  on_signal_ = std::move(on_signal);
  sigset_t ours;
  sigemptyset(&ours);
  for (const int number : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGWINCH}) {
    sigaddset(&ours, number);
  }
  pthread_sigmask(SIG_BLOCK, &ours, &before_);
  // A message that nobody can read any more must not end this process, and the program with it.
  sigset_t other;
  sigemptyset(&other);
  sigaddset(&other, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &other, nullptr);
  fd_ = signalfd(-1, &ours, SFD_NONBLOCK | SFD_CLOEXEC);
  if (fd_ < 0) return errno;
  if (const int error = poll_.Open(this, uv_poll_init, loop, fd_); error != 0) return -error;
  uv_poll_start(poll_.get(), UV_READABLE,
                [](uv_poll_t* poll, int, int) { static_cast<SignalInbox*>(poll->data)->Read(); });
  return 0;
}

void SignalInbox::Read() {
  signalfd_siginfo info;
  while (fd_ >= 0 && read(fd_, &info, sizeof info) == sizeof info) {
    const int number = static_cast<int>(info.ssi_signo);
    const bool is_from_kernel = info.ssi_code == SI_KERNEL;
    on_signal_({number, is_from_kernel && (number == SIGINT || number == SIGQUIT),
                is_from_kernel && number == SIGWINCH});
  }
}

void SignalInbox::Close() {
  if (fd_ < 0) return;
  poll_.Close();
  close(std::exchange(fd_, -1));
}

}  // namespace muster::cli
