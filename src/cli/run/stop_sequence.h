#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "src/base/time.h"
#include "src/cli/run/process_tree.h"

namespace muster::cli {

// Decides which processes of an application get the stop signal, and when; README.md explains the
// rules. The class makes no system calls: the caller passes fresh snapshots of the process trees,
// and must call Step() regularly until the command has exited and Remaining() is empty.
class StopSequence {
 public:
  enum class Cause : uint8_t {
    kRequest,      // a stop was requested, and no process has been signalled yet
    kGroupSignal,  // the process group of `muster run` was signalled, as by Ctrl-C
    kCrash,        // the command has failed without a stop request
  };
  using Send = std::function<void(pid_t process, int signal)>;
  using Processes = std::vector<const ProcessTree*>;

  // How long to wait before signalling a descendant of the command directly. Its parent may already
  // have forwarded the stop signal, and a second signal could abort a graceful shutdown.
  static constexpr Duration kReactionTime = Duration::Millis(300);

  // `commands` holds the ids of the supervised processes, normally just the command of
  // `muster run`. The set must outlive this object, and the caller must remove processes that exit.
  // An orphan that does not use the service's port and may exit on its own, such as a logger, is
  // signalled only after `finish_time`.
  StopSequence(const std::set<pid_t>* commands, int signal, Duration finish_time, Send send);

  // Both return the background jobs that they have signalled: the processes other than the command,
  // its servers and their wrappers. The pointers point into `trees`.
  Processes Begin(const ProcessTrees& trees, Cause cause, TimePoint now);
  Processes Step(const ProcessTrees& trees, TimePoint now);
  // Forwards a signal that arrives during the stop, such as a second SIGTERM, to the command and to
  // the processes that are currently being stopped.
  void Forward(const ProcessTrees& trees, int signal) const;
  // Returns the application's processes that are still running, except for detached daemons that
  // are unrelated to the service's port. The pointers point into `trees`.
  Processes Remaining(const ProcessTrees& trees) const;

 private:
  void NoteServers(const ProcessTrees& trees);
  bool HasServer(const ProcessTree& tree) const;
  bool Belongs(const ProcessTree& process) const;
  Processes Targets(const ProcessTrees& trees) const;
  void AddTarget(const ProcessTree& process, Processes* targets) const;
  void AddChildTargets(const ProcessTree& parent, Processes* targets) const;
  bool IsDue(const ProcessTree& target, Duration waited) const;
  void SignalOnce(const ProcessTree& process);

  const std::set<pid_t>* commands_;
  const int signal_;
  const Duration finish_time_;
  const Send send_;
  // The processes that already existed when the stop began or when their ancestor was signalled. A
  // newer process may be a cleanup job, so it gets time to finish.
  std::set<pid_t> initial_;
  std::set<pid_t> servers_;   // processes that have used the service's port during the stop
  std::set<pid_t> wrappers_;  // ancestors of the processes in `servers_`, such as shell scripts
  std::set<pid_t> signalled_;
  Processes signalled_jobs_;  // of the current call of Begin() or Step()
  std::map<pid_t, TimePoint> target_since_;
  // True while the command is assumed to forward the stop signal to its descendants. It is set if
  // the command is a wrapper around a server (a process that uses the service's port), and cleared
  // once this class has to signal a server or another wrapper directly.
  bool command_forwards_ = false;
  bool has_crashed_ = false;
};

}  // namespace muster::cli
