#pragma once

#include <sys/types.h>
#include <uv.h>

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "src/base/error.h"
#include "src/runtime/loop/errands.h"

namespace muster::runtime {

// A child process in its own session. Its process group is killed if the parent exits first. It
// inherits no descriptors that the parent opened, except its standard streams.
//
// A helper thread spawns and reaps the child, so the loop never blocks on loading an executable.
// The thread uses vfork(), because fork() would wait for any thread that hangs in a page fault,
// while holding the locks of malloc(). The parent's memory is copied only if the parent is not
// dumpable (PR_SET_DUMPABLE).
class Child {
 public:
  // The parameters for spawning a process.
  struct Order {
    std::string path;
    std::vector<std::string> arguments;  // the first is the program's name
    std::vector<std::string> environment;
    // The descriptors for stdin, stdout and stderr, which this class takes over and closes. The
    // last two may be equal.
    std::array<int, 3> streams = {-1, -1, -1};
    int error = 0;  // the errno, if the caller could not open a stream
    // If true, the child's whole session is killed when any signal terminates the child.
    bool kills_orphans = false;
  };
  // The exit status of a process, or the reason why it did not start.
  struct End {
    int start_error = 0;  // the errno, if the program never began; ECANCELED after Kill()
    std::optional<Error> fault = {};  // a problem with the executable that explains `start_error`
    int exit_code = 0;
    int signal = 0;
  };
  using Done = std::function<void(const End& end)>;

  // Spawns the process. `done` runs later, on the loop, and may start the next child or destroy
  // this object.
  void Start(uv_loop_t* loop, Order order, Done done);
  // Kills the child's session before `done` runs, even if the program is still being loaded. It
  // does nothing once the child has exited, so background processes that it left keep running.
  void Kill();
  // Kills the sessions of all children now. Call it before an execve() or an exit that does not
  // wait for them.
  static void KillAll();
  // Reaps the children that were killed before an execve(). Call it before the first Start().
  static void ReapInherited();
  // Whether `process` is this child, or was started by it.
  bool Includes(pid_t process) const;

 private:
  struct SharedState;

  std::shared_ptr<SharedState>
      shared_state_;  // the state shared with the thread; null if there is no child
  std::optional<Errands> thread_;
};

}  // namespace muster::runtime
