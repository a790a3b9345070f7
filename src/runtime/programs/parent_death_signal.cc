#include "src/runtime/programs/parent_death_signal.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace muster::runtime {

int ParentDeathSignal::Open(int signal) {
  Release();
  if (pipe2(ends_, O_CLOEXEC) != 0) return errno;
  for (const int end : ends_) {
    fcntl(end, F_SETSIG, signal);
    fcntl(end, F_SETFL, O_ASYNC);
  }
  return 0;
}

void ParentDeathSignal::SetTarget(pid_t target) const {
  for (const int end : ends_) fcntl(end, F_SETOWN, target);
}

void ParentDeathSignal::Release() {
  if (ends_[0] < 0) return;
  SetTarget(0);
  for (int& end : ends_) close(std::exchange(end, -1));
}

}  // namespace muster::runtime
