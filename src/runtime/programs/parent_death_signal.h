#pragma once

#include <sys/types.h>

namespace muster::runtime {

// Lets the kernel send a signal to a child when this process ends, even by SIGKILL. Unlike
// PR_SET_PDEATHSIG, it reaches a whole process group, and a child that has changed its user.
//
// It is a pipe with O_ASYNC, of which only this process has the ends. When the first end closes,
// the kernel signals the owner of the other one (fcntl(2), F_SETOWN and F_SETSIG).
class ParentDeathSignal {
 public:
  ParentDeathSignal() = default;
  ~ParentDeathSignal() { Release(); }
  ParentDeathSignal(const ParentDeathSignal&) = delete;
  ParentDeathSignal& operator=(const ParentDeathSignal&) = delete;

  // Creates the pipe; call it before forking. Returns 0 or an errno.
  int Open(int signal);
  // Sets the signal's recipient: a process ID, or a negated process group ID. The child must call
  // this itself, between fork and exec, because the parent could be killed before it does so.
  void SetTarget(pid_t target) const;
  // Closes the pipe without sending the signal.
  void Release();

 private:
  int ends_[2] = {-1, -1};
};

}  // namespace muster::runtime
