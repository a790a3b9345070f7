#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "bench/cluster/agent_log.h"
#include "bench/cluster/order_statistics.h"
#include "bench/cluster/serf_log.h"
#include "src/base/time.h"
#include "tests/e2e/harness/agent_cluster.h"
#include "tests/e2e/harness/agent_process.h"

namespace muster::bench {

// Sleeps for `span`, so that the benchmark does not disturb the measurement.
void Idle(Duration span);

// How long agents that were started together took to know each other.
struct StartTimes {
  Duration all;       // until the last agent had seen all
  Duration median;    // until half of them had
  double cpu_ms = 0;  // CPU time of one agent, mean
};

// Selects the program that the agents of a fleet run.
struct Program {
  std::string serf;  // The path of Serf's binary, or empty for Muster.

  bool is_serf() const { return !serf.empty(); }
  const char* name() const { return is_serf() ? "Serf" : "Muster"; }
};

// Many agents n1, n2, ... The benchmark only reads their logs, and never sends them requests.
class Fleet {
 public:
  // `more`: further flags of every agent. `first_address`: the number of the first agent's address;
  // fleets that run at the same time need different ones.
  Fleet(size_t count, const std::string& profile, const std::vector<std::string>& more = {},
        size_t first_address = 0);
  // The agents of a Serf fleet ignore `more`, and support only signals, not requests.
  Fleet(const Program& program, size_t count, const std::string& profile,
        const std::vector<std::string>& more = {});

  // Starts the seed, and right after it all others, which join through it. If some agents do not
  // see all others within `budget`, the error says how many do.
  absl::StatusOr<StartTimes> StartTogether(Duration budget);

  // Starts an agent again, with the same disk. A Serf agent stores nothing, so it gets a seed.
  absl::Status Restart(size_t index);

  // When each running agent, except `member` itself, logged its first event of these types about
  // `member` after `since_us`. If agents do not log one within `budget`, the error names them.
  absl::StatusOr<std::vector<int64_t>> WaitLogged(const std::vector<std::string>& types,
                                                  const std::string& member, int64_t since_us,
                                                  Duration budget);
  // Events in (from_us, to_us] over all agents.
  int Count(int64_t from_us, int64_t to_us, const std::function<bool(const LoggedEvent&)>& wanted);
  // Waits until each agent shows all others as alive, according to its log.
  bool WaitWhole(Duration budget);

  // The number of agents that do not run. If none should be down, they have crashed.
  size_t CountDown();

  e2e::Agent& operator[](size_t index) { return *agents_[index]; }
  size_t size() const { return agents_.size(); }
  std::vector<pid_t> pids() const;

 private:
  // The live members, according to an agent's log.
  struct Sight {
    std::vector<bool> up;
    size_t up_count = 0;
    size_t events_taken = 0;
    int64_t whole_since_us = 0;  // 0: does not see all now
  };

  absl::Status StartSerf(size_t index, size_t seed);
  void Poll();
  void Take(const LoggedEvent& event, Sight* sight);
  size_t WholeCount();

  e2e::ScratchFolder folder_;
  Program program_;
  std::vector<SerfLog> serf_logs_;  // These must outlive the agents.
  std::vector<std::unique_ptr<e2e::Agent>> agents_;
  std::vector<LogFollower> logs_;
  std::vector<Sight> sights_;
};

}  // namespace muster::bench
