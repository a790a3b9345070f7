#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/sim/checkers.h"
#include "src/sim/processes.h"
#include "src/sim/query_checker.h"
#include "src/sim/world/timeline.h"
#include "src/sim/world/world.h"

namespace muster::sim {

// Describes how a simulated host responds to a query.
struct ResponderBehavior {
  // The status of the response: kAnswered, kFailed or kNoHandler.
  QueryStatus status = QueryStatus::kAnswered;
  size_t bytes = 0;  // the size of the response
  Duration delay = {};
  bool is_mute = false;  // if true, the host never responds
};

struct QuerySpec {
  // The indexes of the hosts to query. If empty, all live members are queried, including the
  // sender.
  std::vector<int> hosts = {};
  size_t payload_bytes = 0;
  Duration timeout = Duration::Seconds(5);
  std::function<ResponderBehavior(int host)> conduct = [](int) { return ResponderBehavior(); };
};

// Simulates the applications that send and respond to queries, and passes what happens to
// QueryChecker for verification. Queries are identified by numbers that count from 0 across all
// hosts. After the first Ask(), hosts also respond to the agents' built-in requests
// (core::AskReport). The simulator must pass each SimEvent of kind kAnswer to HandleAnswer().
class UserQueries {
 public:
  UserQueries(World* world, Processes* processes, Checkers* checkers)
      : world_(*world), processes_(*processes), checker_(checkers) {}

  // Starts a query on `host`, which must run a core::Node. Returns the query number, or -1 if the
  // host has too many queries open.
  int Ask(int host, QuerySpec order);
  // Cancels a query, unless it is over or the process that sent it has ended.
  void Cancel(int query);

  // Returns whether the query has ended or was cancelled.
  bool is_over(int query) const { return checker_.query(query).is_over; }
  // Returns the state of the query at `host`, which must be one of its targets.
  const QueryChecker::Member& at(int query, int host) const {
    return checker_.query(query).members.at(world_.hosts[host].disk().id);
  }
  QueryCounts counts(int query) const { return asked_.at(static_cast<size_t>(query)).counts; }
  const QueryCounts& counts() const { return counts_; }  // the totals over all queries

  void HandleAnswer(const SimEvent& event);

 private:
  // If a response is due while its host is paused, the simulator retries at this interval.
  static constexpr Duration kRetryEvery = Duration::Millis(10);
  static constexpr int kQuestion = -1;

  struct Asked {
    int host = 0;
    uint32_t run = 0;
    uint64_t id = 0;  // QueryReport::id on the querying node
    std::function<ResponderBehavior(int host)> conduct;
    QueryCounts counts = {};
  };
  struct Taken {
    int query = 0;    // the query number, or kQuestion for a built-in request (core::AskReport)
    uint64_t id = 0;  // the id of the query or request on the responding node
    ResponderBehavior conduct = {};
  };

  void Read(int host, const core::Effects& effects);
  void OnQuery(int host, const core::QueryReport& report);
  void OnResult(int host, const core::QueryReport& report);
  // Returns the simulation-wide number of the open query that has this QueryReport::id on `host`,
  // or -1 if there is none.
  int FindOpen(int host, uint64_t id);
  // Appends an incoming query to `taken_`, and returns its index.
  uint32_t Keep(const Taken& taken);
  void AnswerAfter(Duration wait, int host, uint32_t taken);

  World& world_;
  Processes& processes_;
  QueryChecker checker_;
  std::vector<Asked> asked_;              // indexed by query number
  std::map<int, std::vector<int>> open_;  // the open queries of each host
  std::vector<Taken> taken_;
  QueryCounts counts_;
};

}  // namespace muster::sim
