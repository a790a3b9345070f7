#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tests/e2e/harness/agent_cluster.h"
#include "tests/e2e/harness/child_process.h"

namespace muster::bench {

// Agents of HashiCorp's Serf (Debian package `serf`) with its lan profile. They have their own
// addresses and port 7947, so that our packet counters do not see them.
class SerfFleet {
 public:
  // Starts `count` agents and waits until each sees all. `flag_of` gives one more flag for each.
  absl::Status Start(const std::string& binary, size_t count,
                     const std::function<std::string(size_t index)>& flag_of = nullptr);
  std::vector<pid_t> pids() const;
  // Where each agent takes requests of clients: "IP:PORT".
  std::vector<std::string> rpc_addresses() const;

 private:
  bool AllSeeAll(const std::string& binary);

  e2e::ScratchFolder folder_;
  std::vector<e2e::Process> processes_;
};

}  // namespace muster::bench
