#include "src/agent/signals.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "src/base/check.h"
#include "src/base/system_error.h"

namespace muster::agent {
namespace {

sigset_t OurSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGTERM, SIGINT, SIGQUIT, SIGHUP}) sigaddset(&set, signal);
  return set;
}

}  // namespace

void Signals::Block() {
  const sigset_t set = OurSignals();
  MUSTER_CHECK(pthread_sigmask(SIG_BLOCK, &set, nullptr) == 0);
}

absl::Status Signals::Start(uv_loop_t* loop, uint64_t hold_ms, OnSignal on_signal) {
  on_signal_ = std::move(on_signal);
  const sigset_t set = OurSignals();
  fd_ = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  if (fd_ < 0 || uv_poll_init(loop, &poll_, fd_) != 0) {
    fd_ = -1;
    return SystemError(errno).During("cannot watch for signals");
  }
  poll_.data = this;
  hold_.emplace(loop).Start(hold_ms, [this] { Release(); });
  return absl::OkStatus();
}

void Signals::Release() {
  if (fd_ < 0) return;
  hold_.reset();
  uv_poll_start(&poll_, UV_READABLE,
                [](uv_poll_t* poll, int, int) { static_cast<Signals*>(poll->data)->Read(); });
}

void Signals::Read() {
  signalfd_siginfo info;
  while (fd_ >= 0 && read(fd_, &info, sizeof info) == sizeof info) {
    on_signal_(static_cast<int>(info.ssi_signo), static_cast<pid_t>(info.ssi_pid));
  }
}

void Signals::Close() {
  if (fd_ < 0) return;
  uv_close(reinterpret_cast<uv_handle_t*>(&poll_), nullptr);
  hold_.reset();
  close(std::exchange(fd_, -1));
}

}  // namespace muster::agent
