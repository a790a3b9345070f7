#include "src/cli/run/process_one.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

namespace muster::cli {
namespace {

// Signals from the terminal need no forwarding, because the child receives them, too.
bool IsFromTerminal(const siginfo_t& info) {
  return info.si_code == SI_KERNEL && info.si_signo != SIGHUP;
}

[[noreturn]] void ServeAsProcessOne(pid_t child, const sigset_t& all) {
  // Close the inherited sockets and locks, so that they are released when the child closes them.
  close_range(STDERR_FILENO + 1, ~0U, 0);
  while (true) {
    siginfo_t info{};
    if (sigwaitinfo(&all, &info) < 0) continue;
    if (info.si_signo != SIGCHLD && !IsFromTerminal(info)) kill(child, info.si_signo);
    int status = 0;
    for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == child) _exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
    }
  }
}

}  // namespace

void LeaveProcessOne() {
  if (getpid() != 1) return;
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  signal(SIGCHLD, SIG_DFL);
  const pid_t child = fork();
  if (child > 0) ServeAsProcessOne(child, all);
  sigprocmask(SIG_SETMASK, &before, nullptr);
  if (child == 0) TakeOverFromParent(1);
}

void TakeOverFromParent(pid_t parent) {
  for (const char* const name : {"LISTEN_PID", "WATCHDOG_PID"}) {
    const char* const value = std::getenv(name);
    if (value == nullptr || value != std::to_string(parent)) continue;
    setenv(name, std::to_string(getpid()).c_str(), 1);
  }
}

}  // namespace muster::cli
