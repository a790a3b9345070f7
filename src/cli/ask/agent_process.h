#pragma once

#include <optional>

#include "src/base/time.h"
#include "src/cli/common/command_context.h"
#include "src/member/common/lock_watch.h"

namespace muster::cli {

// Lets a command wait until the agent process on this host has exited. The constructor identifies
// the process through the agent's Unix socket, so create this object before stopping the agent.
class AgentProcess {
 public:
  explicit AgentProcess(Context& context);
  AgentProcess(const AgentProcess&) = delete;
  AgentProcess& operator=(const AgentProcess&) = delete;
  ~AgentProcess();

  // Waits for the agent to exit, and returns false if it is still running after `limit`. Returns
  // true immediately if the agent's process cannot be observed, or if it is the container's main
  // process, whose exit would kill this command. If that exit may end the container through an
  // entry script, this waits only until the agent has released its ports and data directory.
  bool AwaitExit(Duration limit) const;

 private:
  int pidfd_ = -1;
  std::optional<member::LockWatch> lock_;
};

}  // namespace muster::cli
