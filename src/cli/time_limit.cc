#include "src/cli/time_limit.h"

#include <poll.h>
#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <tuple>
#include <utility>

#include "src/base/exit_code.h"

namespace muster::cli {
namespace {

// Never destroyed: the signal can come while the process exits.
const std::string* words_at_limit = nullptr;

extern "C" void HandleTimeLimit(int) {
  pollfd talk{STDERR_FILENO, POLLOUT, 0};
  if (poll(&talk, 1, 0) == 1) {
    std::ignore = write(STDERR_FILENO, words_at_limit->data(), words_at_limit->size());
  }
  _exit(static_cast<int>(ExitCode::kTimedOut));
}

}  // namespace

void ExitAfter(Duration limit, std::string last_words) {
  words_at_limit = new std::string(std::move(last_words));
  struct sigaction action {};
  action.sa_handler = HandleTimeLimit;
  sigaction(SIGALRM, &action, nullptr);
  itimerval timer{};
  timer.it_value = {limit.seconds(), limit.micros() % 1'000'000};
  setitimer(ITIMER_REAL, &timer, nullptr);
}

}  // namespace muster::cli
