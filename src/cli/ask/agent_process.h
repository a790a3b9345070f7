#pragma once

#include "src/base/time.h"
#include "src/cli/common/command_context.h"

namespace muster::cli {

// Waits for the exit of an agent on this host. Create it while the agent still serves its API.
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
