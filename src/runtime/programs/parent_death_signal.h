#pragma once

#include <sys/types.h>

namespace muster::runtime {

// Makes the kernel signal a child when this process ends, even by SIGKILL. Unlike PR_SET_PDEATHSIG,
// this works for an entire process group, and for a child that has changed its user. Call Open() in
// the parent and SetTarget() in the child, and keep this object alive while the child runs.
//
// The mechanism is a pipe with O_ASYNC, whose two ends only this process holds. When the process
// exits, the kernel closes one end first, and signals the recipient that is registered for the
// other end (see F_SETOWN and F_SETSIG in fcntl(2)).
class ParentDeathSignal {
 public:
  ParentDeathSignal() = default;
  ~ParentDeathSignal() { Release(); }
  ParentDeathSignal(const ParentDeathSignal&) = delete;
  ParentDeathSignal& operator=(const ParentDeathSignal&) = delete;

  // Creates the pipe; call it before forking. Returns 0 or an errno.
  int Open(int signal);
  // Sets the signal's recipient: a process ID, or a negated process group ID. Call it in the child,
  // between fork and exec. A call in the parent would leave the child running if the parent were
  // killed between the fork and that call.
  void SetTarget(pid_t target) const;
  // Closes the pipe without sending the signal.
  void Release();

 private:
  int ends_[2] = {-1, -1};
};

}  // namespace muster::runtime
