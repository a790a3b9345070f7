#pragma once

#include "src/base/time.h"
#include "src/cli/common/command_context.h"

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
  // process, whose exit would kill this command.
  bool AwaitExit(Duration limit) const;

 private:
  int pidfd_ = -1;
};

}  // namespace muster::cli
