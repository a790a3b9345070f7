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

  // Returns false if the agent is still running after `limit`. Returns true immediately if this
  // command cannot observe the process, or would be killed by its exit.
  bool AwaitExit(Duration limit) const;

 private:
  int pidfd_ = -1;
};

}  // namespace muster::cli
