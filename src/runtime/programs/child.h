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

// Runs a child process in its own session. The child's process group is killed if the parent exits
// first. The child inherits no descriptors that the parent opened, except its standard streams.
// Call Start() again only after the previous `done` callback has been called.
//
// A helper thread spawns and reaps the child, so the event loop never blocks on loading an
// executable. The thread uses vfork(), because fork() holds the locks of malloc() while it waits
// for any thread that hangs in a page fault, which would block the loop too. If the parent is not
// dumpable (PR_SET_DUMPABLE), the thread uses _Fork() instead: the child must briefly become
// dumpable to set its OOM score, and with shared memory that would also affect the parent.
class Child {
 public:
  // The parameters for spawning a process.
  struct Order {
    std::string path;
    std::vector<std::string> arguments;  // the first is the program's name
    std::vector<std::string> environment;
    // The descriptors for the child's stdin, stdout and stderr, which Child takes over and closes.
    // stdout and stderr may use one descriptor.
    std::array<int, 3> streams = {-1, -1, -1};
    // The errno if the caller could not open one of `streams`. If it is not 0, nothing is spawned,
    // and the value is reported as End::start_error.
    int error = 0;
    // If true, the child's whole session is killed when any signal terminates the child.
    bool kills_orphans = false;
  };
  // The exit status of a process, or the reason why it did not start.
  struct End {
    // The errno if the program could not be started, ECANCELED if Kill() was called while it was
    // starting, and 0 otherwise.
    int start_error = 0;
    std::optional<Error> fault = {};  // a problem with the executable that explains `start_error`
    int exit_code = 0;
    int signal = 0;
  };
  using Done = std::function<void(const End& end)>;

  // Spawns the process. `done` runs later, on the loop, and may start the next child or destroy
  // this object.
  void Start(uv_loop_t* loop, Order order, Done done);
  // Kills all processes in the child's session, even if the executable is still being loaded. The
  // `done` callback of Start() runs afterwards. If the child has already exited, this does nothing,
  // so its background processes keep running.
  void Kill();
  // Immediately kills the sessions of all Child objects. Call it before this process calls
  // execve(), or exits without waiting for its children.
  static void KillAll();
  // Reaps the children that the previous binary killed before it restarted this process with
  // execve(), so that they do not remain zombies. Call it before the first Start().
  static void ReapInherited();
  // Returns whether `process` is the running child or one of its descendants.
  bool Includes(pid_t process) const;

 private:
  struct SharedState;

  std::shared_ptr<SharedState>
      shared_;  // the state shared with the thread; null if there is no child
  std::optional<Errands> thread_;
};

}  // namespace muster::runtime
