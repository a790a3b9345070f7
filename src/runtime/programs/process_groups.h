#pragma once

#include <sys/types.h>

#include <set>

namespace muster::runtime {

// Returns the parent's process ID, or 0 if it is unknown.
pid_t ParentOf(pid_t process);

// Signals all process groups of one child command. Programs such as `timeout` create further
// groups, and Linux has no call that signals an entire session, so this class finds the groups in
// /proc. Callers must expect each scan to take time in proportion to the number of processes on the
// host. Without /proc, only the command's initial group is signalled.
class ProcessGroups {
 public:
  // `leader` is the command's process ID and process group ID. If it equals `session`, all process
  // groups in the session are signalled. Otherwise, only the groups of the command and of its
  // descendants in the session are.
  ProcessGroups(pid_t leader, pid_t session) : leader_(leader), session_(session) {}

  void Signal(int number);
  // Sends SIGKILL to all groups, including those that are created during the call.
  void Kill();
  // Returns whether a process remains in the command's initial process group, or in a group that
  // Signal() or Kill() has found.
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
