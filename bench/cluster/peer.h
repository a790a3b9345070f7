#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tests/e2e/harness/agent_cluster.h"
#include "tests/e2e/harness/child_process.h"

namespace muster::bench {

// HashiCorp's Serf (Debian package `serf`) gets its own addresses and port, so that it can run at
// the same time as Muster, with separate packet filters.
inline constexpr uint16_t kSerfPort = 7947;

// Returns the command for the Serf agent with this index. It joins through the agent `seed`, unless
// that is the agent itself.
std::vector<std::string> SerfCommand(const std::string& binary, const std::string& profile,
                                     size_t index, size_t seed);

// Serf agents with the lan profile that log only errors, so that logging does not add to their CPU
// time. Use Fleet to observe membership events.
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
