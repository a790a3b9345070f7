#include "src/cli/run/child_program.h"

#include <fcntl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "src/base/strings.h"
#include "src/cli/run/process_one.h"
#include "src/runtime/programs/descriptors.h"

namespace muster::cli {
namespace {

// Runs in the new process.
[[noreturn]] void Become(char* const* arguments, const sigset_t& blocked, int report) {
  // The handler of libuv writes into a pipe that still belongs to the parent's loop, too.
  signal(SIGCHLD, SIG_DFL);
  sigprocmask(SIG_SETMASK, &blocked, nullptr);
  runtime::CloseOwnDescriptorsOnExec();
  execvp(arguments[0], arguments);
  const int error = errno;
  // If this fails, the parent sees a program that ends at once.
  [[maybe_unused]] const ssize_t written = write(report, &error, sizeof error);
  _exit(127);
}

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

int ChildProgram::Start(uv_loop_t* loop, const std::vector<std::string>& command,
                        const sigset_t& blocked, std::function<void(const End& end)> ended) {
  ended_ = std::move(ended);
  change_.Open(this, uv_signal_init, loop);
  uv_signal_start(
      change_.get(),
      [](uv_signal_t* change, int) { static_cast<ChildProgram*>(change->data)->HandleChange(); },
      SIGCHLD);
  const int error = Spawn(command, blocked);
  is_running_ = error == 0;
  if (error != 0) change_.Close();
  return error;
}

// libuv could start it, but the program must learn its own id before it begins.
int ChildProgram::Spawn(const std::vector<std::string>& command, const sigset_t& blocked) {
  if (const int error = lifeline_.Open(stop_signal_); error != 0) return error;
  // The program closes its end when it begins, or writes the error into it.
  int report[2];
  if (pipe2(report, O_CLOEXEC) != 0) return errno;
  const std::vector<char*> arguments = PointersTo(command);
  const pid_t parent = getpid();
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  process_ = fork();
  if (process_ == 0) {
    lifeline_.Tie(getpid());
    TakeOverFromParent(parent);
    if (!notify_socket_.empty()) setenv("NOTIFY_SOCKET", notify_socket_.c_str(), 1);
    Become(arguments.data(), blocked, report[1]);
  }
  int error = process_ < 0 ? errno : 0;
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  close(report[1]);
  if (error == 0) {
    while (read(report[0], &error, sizeof error) < 0 && errno == EINTR) {
    }
    if (error != 0) waitpid(process_, nullptr, 0);
  }
  close(report[0]);
  return error;
}

// Some child has ended, stopped or continued. It can also be a check.
void ChildProgram::HandleChange() {
  int status = 0;
  if (waitpid(process_, &status, WNOHANG) != process_) return;
  is_running_ = false;
  lifeline_.Release();
  change_.Close();
  const auto ended = std::exchange(ended_, nullptr);
  ended(EndOf(status));
}

bool ChildProgram::SharesTerminal() const { return is_running_ && getpgid(process_) == getpgrp(); }

void ChildProgram::Signal(int number) const {
  if (is_running_) kill(process_, number);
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
  // Our parent can have blocked the signal that tells the end of the program.
  sigemptyset(&other);
  sigaddset(&other, SIGCHLD);
  pthread_sigmask(SIG_UNBLOCK, &other, nullptr);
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
