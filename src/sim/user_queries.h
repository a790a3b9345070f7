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

// What a host does with a query that it has taken.
struct Conduct {
  QueryStatus status = QueryStatus::kAnswered;  // or kFailed, or kNoHandler
  size_t bytes = 0;                             // of the answer
  Duration delay = {};
  bool is_mute = false;  // it never answers
};

struct QueryOrder {
  std::vector<int> hosts = {};  // empty: all that are up for the asking host, itself too
  size_t payload_bytes = 0;
  Duration timeout = Duration::Seconds(5);
  std::function<Conduct(int host)> conduct = [](int) { return Conduct(); };
};

// The hosts' side of queries: asks, and answers. Shows QueryChecker all that the nodes report.
// Queries are named by their numbers there. From the first query on, hosts also answer questions.
class UserQueries {
 public:
  UserQueries(World* world, Processes* processes, Checkers* checkers)
      : world_(*world), processes_(*processes), checker_(checkers) {}

  // The host must run a core::Node. Returns -1 if it has too many queries open.
  int Ask(int host, QueryOrder order);
  // Does nothing if the query is over, or its process has ended.
  void Cancel(int query);

  // It has ended, or was cancelled.
  bool is_over(int query) const { return checker_.query(query).is_over; }
  // What has become of it at a host that was asked.
  const QueryChecker::Member& at(int query, int host) const {
    return checker_.query(query).members.at(world_.hosts[host].disk().id);
  }
  QueryCounts counts(int query) const { return asked_.at(static_cast<size_t>(query)).counts; }
  const QueryCounts& counts() const { return counts_; }  // of all queries

  void HandleAnswer(const SimEvent& event);

 private:
  // A paused host answers this long after it goes on, at the latest.
  static constexpr Duration kRetryEvery = Duration::Millis(10);
  static constexpr int kQuestion = -1;

  struct Asked {
    int host = 0;
    uint32_t run = 0;
    uint64_t id = 0;  // in its node
    std::function<Conduct(int host)> conduct;
    QueryCounts counts = {};
  };
  struct Taken {
    int query = 0;    // or kQuestion
    uint64_t id = 0;  // in the node that has taken it
    Conduct conduct = {};
  };

  void Read(int host, const core::Effects& effects);
  void OnQuery(int host, const core::QueryReport& report);
  void OnResult(int host, const core::QueryReport& report);
  int FindOpen(int host, uint64_t id);  // -1: none
  uint32_t Keep(const Taken& taken);    // returns its index
  void AnswerAfter(Duration wait, int host, uint32_t taken);

  World& world_;
  Processes& processes_;
  QueryChecker checker_;
  std::vector<Asked> asked_;              // by number
  std::map<int, std::vector<int>> open_;  // numbers, by host
  std::vector<Taken> taken_;
  QueryCounts counts_;
};

}  // namespace muster::sim
