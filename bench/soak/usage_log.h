#pragma once

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "bench/cluster/order_statistics.h"
#include "bench/soak/trend.h"

namespace muster::bench {

// One look at one agent.
struct AgentUse {
  double seconds = 0;  // since the start of the soak
  int64_t private_kib = 0;
  std::set<std::string> descriptors = {};  // as ListDescriptors() names them
  double loop_lag_ms = 0;                  // p99 of the last timers
  int64_t peers = 0;
  int64_t agreeing = 0;
};

// Writes what agents use to a CSV file, and finds those that use more and more.
//
// A descriptor counts for the trend if the same one was open at the agent's previous look. A leaked
// descriptor stays. Those of TCP probes, table exchanges and requests come and go.
class UsageLog {
 public:
  // 1 MiB an hour is what an agent may grow in a day of churn.
  static constexpr TrendLimit kMemoryKib = {.slope = 1024, .step = 256};  // an hour
  static constexpr TrendLimit kDescriptors = {.slope = 4, .step = 3};     // an hour

  // `path` can be empty: no file.
  UsageLog(const std::string& path, size_t agents);

  // `counts`: for the trend of this agent.
  void Add(size_t agent, const std::string& name, const AgentUse& use, bool counts);

  // An error names the agents that grow, and by how much.
  absl::Status CheckTrends() const;
  // Lines for people: the median and the most of all agents.
  std::string Summary() const;

 private:
  struct Trends {
    std::string name;
    Trend memory_kib;
    Trend descriptors;
    std::set<std::string> last_open;
  };

  std::ofstream file_;
  std::vector<Trends> trends_;  // by agent
  Samples memory_kib_;
  Samples descriptors_;
  Samples loop_lag_ms_;
};

}  // namespace muster::bench
