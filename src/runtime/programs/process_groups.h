#pragma once

#include <sys/types.h>

#include <set>

namespace muster::runtime {

// Returns the parent's process ID, or 0 if it is unknown.
pid_t ParentOf(pid_t process);

// The process groups of one command. Programs such as `timeout` create further groups, and Linux
// has no call that signals a whole session, so this class finds them in /proc. That takes time in
// proportion to the number of processes on the host. Without /proc, it knows only the first group.
class ProcessGroups {
 public:
  // If the command leads `session`, all groups of that session belong to it. Otherwise, only the
  // groups of its descendants in that session do.
  ProcessGroups(pid_t leader, pid_t session) : leader_(leader), session_(session) {}

  void Signal(int number);
  // Sends SIGKILL to all groups, including those that are created during the call.
  void Kill();
  // Whether a group that was signalled still has a process.
  bool HasProcesses() const;

 private:
  // Scans /proc for the command's groups. Returns whether it found a new one.
  bool Find();
  bool IsOfCommand(pid_t process) const;

  const pid_t leader_;
  const pid_t session_;
  std::set<pid_t> groups_ = {leader_};
};

}  // namespace muster::runtime
