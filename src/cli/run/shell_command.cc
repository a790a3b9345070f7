#include "src/cli/run/shell_command.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <exception>
#include <map>
#include <new>
#include <string>
#include <vector>

#include "src/base/strings.h"
#include "src/runtime/loop/clock.h"
#include "src/runtime/programs/descriptors.h"
#include "src/runtime/programs/environment.h"
#include "src/runtime/programs/parent_death_signal.h"
#include "src/runtime/programs/process_groups.h"
#include "src/runtime/programs/program_run.h"

namespace muster::cli {
namespace {

// The exit code that shells use for a command that cannot be executed.
constexpr int kNoShell = 126;
// The grace period between the termination signal and SIGKILL.
constexpr Duration kTimeToEnd = Duration::Seconds(1);
// How long to wait after SIGKILL, which cannot kill another user's process, such as sudo.
constexpr Duration kTimeToDie = Duration::Seconds(2);
constexpr timespec kLookEvery = {.tv_sec = 0, .tv_nsec = 50'000'000};

// Returns SIGCHLD, and the termination signals that this process does not ignore.
sigset_t AwaitedSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) {
    struct sigaction action {};
    sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_IGN) sigaddset(&signals, number);
  }
  return signals;
}

bool HasControllingTerminal() {
  const int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (terminal >= 0) close(terminal);
  return terminal >= 0;
}

// Blocks the SIGALRM of --timeout, which would end this process before it has killed the command.
void DeferAlarm() {
  sigset_t alarm;
  sigemptyset(&alarm);
  sigaddset(&alarm, SIGALRM);
  pthread_sigmask(SIG_BLOCK, &alarm, nullptr);
}

// Temporarily makes the command the terminal's foreground process group, so that programs such as
// sudo and ssh can prompt for a password.
class TerminalHandover {
 public:
  TerminalHandover() = default;
  TerminalHandover(const TerminalHandover&) = delete;
  TerminalHandover& operator=(const TerminalHandover&) = delete;
  ~TerminalHandover() {
    if (terminal_ < 0) return;
    if (is_lent_) {
      // This process is now in the background, so tcsetpgrp() would stop it with SIGTTOU.
      const auto before = signal(SIGTTOU, SIG_IGN);
      tcsetpgrp(terminal_, getpgrp());
      signal(SIGTTOU, before);
    }
    close(terminal_);
  }

  // Returns false if this process has no terminal, or is not in the foreground.
  bool LendTo(pid_t group) {
    if (terminal_ < 0) terminal_ = open("/dev/tty", O_RDWR | O_CLOEXEC);
    is_lent_ = is_lent_ || (tcgetpgrp(terminal_) == getpgrp() && tcsetpgrp(terminal_, group) == 0);
    return is_lent_;
  }

 private:
  int terminal_ = -1;
  bool is_lent_ = false;
};

// Runs in the forked child. It is noexcept so that an exception cannot unwind into the parent's
// code.
[[noreturn]] void BecomeShell(const ShellCommand& command, int input, int output,
                              const sigset_t& blocked,
                              const runtime::ParentDeathSignal& death_signal) noexcept {
  death_signal.SetTarget(-getpid());
  runtime::CloseOwnDescriptorsOnExec();
  dup2(input, STDIN_FILENO);
  if (output >= 0) dup2(output, STDOUT_FILENO);
  // The command's background jobs must not keep our caller's pipes or locks open.
  close_range(STDERR_FILENO + 1, ~0U, 0);
  const std::vector<std::string> inherited = runtime::EnvironmentOfCommand({command.text});
  std::vector<char*> variables = PointersTo(inherited);
  environ = variables.data();
  for (const auto& [name, value] : command.variables) setenv(name.c_str(), value.c_str(), 1);
  // If these signals stayed ignored, terminal access would not stop the command, and that stop is
  // what triggers the TerminalHandover.
  signal(SIGTTIN, SIG_DFL);
  signal(SIGTTOU, SIG_DFL);
  sigprocmask(SIG_SETMASK, &blocked, nullptr);
  execl("/bin/sh", "sh", "-c", command.text.c_str(), nullptr);
  _exit(kNoShell);
}

struct ShellEnd {
  std::optional<int> exit_code;
  int signal = 0;                              // a termination signal that this process received
  std::exception_ptr out_of_memory = nullptr;  // set if buffering the output failed
};

// Reads the available output. Returns false if it exceeds the limit or the available memory.
bool TakeOutput(const ShellCommand& command, int output, ShellEnd* end) {
  if (output < 0) return true;
  if (end->out_of_memory) return false;
  char buffer[64 * 1024];  // the default capacity of a pipe
  // Keeps up with a fast writer, but returns in time for signals and the time limit.
  constexpr int kReadsMax = 256;
  pollfd readable = {.fd = output, .events = POLLIN, .revents = 0};
  for (int i = 0; i < kReadsMax && command.output->size() <= command.output_max; ++i) {
    const ssize_t size = read(output, buffer, sizeof buffer);
    if (size <= 0) break;
    try {
      command.output->append(buffer, static_cast<size_t>(size));
    } catch (const std::bad_alloc&) {
      end->out_of_memory = std::current_exception();
      return false;
    }
    poll(&readable, 1, 1);
  }
  return command.output->size() <= command.output_max;
}

// Closes the pipe. If a background job still holds it, a `cat` discards the job's output, which
// would otherwise raise SIGPIPE.
void ReleaseOutput(int output) {
  char byte = 0;
  const bool has_job = read(output, &byte, 1) != 0;
  const pid_t reader = has_job ? fork() : -1;
  if (has_job && reader < 0) runtime::WarnOfUnreadPipe();
  if (reader == 0) {
    setsid();
    fcntl(output, F_SETFL, 0);
    dup2(output, STDIN_FILENO);
    dup2(open("/dev/null", O_WRONLY), STDOUT_FILENO);
    close_range(STDERR_FILENO + 1, ~0U, 0);
    fcntl(STDERR_FILENO, F_SETFD, FD_CLOEXEC);
    execlp("cat", "cat", nullptr);
    runtime::WarnOfUnreadPipe();
    _exit(kNoShell);
  }
  close(output);
}

// The PIDs of shells that survived SIGKILL, by command. Each is reaped when its command next runs.
std::map<std::string, pid_t>& AbandonedShells() {
  static std::map<std::string, pid_t> shells;
  return shells;
}

bool IsStillRunning(const ShellCommand& command) {
  const auto old = AbandonedShells().find(command.text);
  if (old == AbandonedShells().end()) return false;
  if (waitpid(old->second, nullptr, WNOHANG) != 0) {
    AbandonedShells().erase(old);
    return false;
  }
  dprintf(STDERR_FILENO, "warning: not starting the command, because its process %d still runs\n",
          old->second);
  return true;
}

void Abandon(const ShellCommand& command, pid_t shell) {
  AbandonedShells()[command.text] = shell;
  dprintf(STDERR_FILENO,
          "warning: cannot kill the command's process %d, which belongs to another user or is "
          "blocked in the kernel; it keeps running\n",
          shell);
}

ShellEnd AwaitShell(const ShellCommand& command, pid_t shell, pid_t session, int output,
                    const sigset_t& awaited) {
  runtime::ProcessGroups groups(shell, session);
  const TimePoint start = runtime::MonotonicNow();
  TimePoint slow_at = command.on_slow ? start + command.slow : TimePoint::Never();
  TimePoint kill_at = TimePoint::Never();
  TimePoint give_up_at = TimePoint::Never();
  const auto ask_to_end = [&](int number) {
    DeferAlarm();
    if (getpgid(shell) == getpgrp()) kill(shell, number);  // it has not created its group yet
    groups.Signal(number);
    groups.Signal(SIGCONT);
    if (kill_at.is_never()) kill_at = runtime::MonotonicNow() + kTimeToEnd;
  };
  TerminalHandover terminal;
  ShellEnd end;
  int status = 0;
  for (pid_t changed = 0; changed == 0 || (changed == shell && WIFSTOPPED(status));) {
    if (changed == shell && WSTOPSIG(status) != SIGSTOP && terminal.LendTo(shell)) {
      kill(-shell, SIGCONT);
    }
    const int number = sigtimedwait(&awaited, nullptr, &kLookEvery);
    if (number > 0 && number != SIGCHLD) ask_to_end(end.signal = number);
    changed = waitpid(shell, &status, WNOHANG | WUNTRACED);
    if (!TakeOutput(command, output, &end) && kill_at.is_never()) ask_to_end(SIGTERM);
    if (changed != 0) continue;
    const TimePoint now = runtime::MonotonicNow();
    if (now >= give_up_at) {
      Abandon(command, shell);
      break;
    }
    if (now >= kill_at) {
      groups.Kill();
      give_up_at = std::min(give_up_at, now + kTimeToDie);
    }
    if (kill_at.is_never() && now - start >= command.limit) ask_to_end(SIGTERM);
    if (kill_at.is_never() && now >= slow_at) {
      slow_at = TimePoint::Never();
      command.on_slow();
    }
  }
  if (kill_at.is_never()) {
    end.exit_code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    return end;
  }
  // The shell has exited, but its children get the rest of the grace period.
  while (groups.HasProcesses() && runtime::MonotonicNow() < kill_at) {
    const int number = sigtimedwait(&awaited, nullptr, &kLookEvery);
    if (number > 0 && number != SIGCHLD) end.signal = number;
  }
  groups.Kill();
  return end;
}

}  // namespace

std::optional<int> RunShellCommand(const ShellCommand& command) {
  if (IsStillRunning(command)) return std::nullopt;
  runtime::ParentDeathSignal death_signal;
  if (death_signal.Open(SIGKILL) != 0) return kNoShell;
  const int input = runtime::OpenMemoryFile(command.input);
  if (input < 0) return kNoShell;
  int output[2] = {-1, -1};
  if (command.output != nullptr) {
    if (pipe2(output, O_CLOEXEC) != 0) {
      close(input);
      return kNoShell;
    }
    fcntl(output[0], F_SETFL, O_NONBLOCK);
  }
  signal(SIGCHLD, SIG_DFL);  // with an inherited SIG_IGN, waitpid() would get no exit status
  const sigset_t awaited = AwaitedSignals();
  sigset_t before;
  pthread_sigmask(SIG_BLOCK, &awaited, &before);
  const bool has_terminal = HasControllingTerminal();
  const pid_t shell = fork();
  if (shell == 0) {
    has_terminal ? setpgid(0, 0) : setsid();
    BecomeShell(command, input, output[1], before, death_signal);
  }
  close(input);
  const pid_t session = has_terminal ? getsid(0) : shell;
  const ShellEnd end =
      shell > 0 ? AwaitShell(command, shell, session, output[0], awaited) : ShellEnd{kNoShell};
  if (command.output != nullptr) {
    close(output[1]);
    ReleaseOutput(output[0]);
  }
  death_signal.Release();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (end.signal != 0) raise(end.signal);
  if (end.out_of_memory) std::rethrow_exception(end.out_of_memory);
  return end.exit_code;
}

}  // namespace muster::cli
