#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/sim/checkers.h"
#include "src/wire/level.h"

namespace muster::sim {

using QueryStatus = core::QueryResult::Status;

// Counts the per-member results of queries, by status.
struct QueryCounts {
  std::array<uint32_t, static_cast<size_t>(QueryStatus::kInTransit) + 1> by_status = {};

  uint32_t& operator[](QueryStatus status) { return by_status.at(static_cast<size_t>(status)); }
  uint32_t operator[](QueryStatus status) const {
    return by_status.at(static_cast<size_t>(status));
  }
};

// Checks the invariants of queries in a simulation, and reports violations to Checkers. Queries are
// numbered from 0 across all hosts. Callers must generate all content with Name(), Payload() and
// Answer(), so that it can be verified byte for byte without being stored.
class QueryChecker {
 public:
  // The state of a queried member at the time when its result is reported. `is_up`, `level`
  // (protocol version) and `boot` (start time) are as the querying member sees them.
  struct Standing {
    bool is_up = true;
    wire::Level level = wire::kOwnLevel;
    uint64_t boot = 0;
    uint64_t true_boot = 0;  // the actual start time of the member's latest process
  };
  struct Member {
    // The member's start time, according to the querying member when the query began.
    uint64_t boot = 0;
    bool has_taken = false;
    std::optional<QueryStatus> said = {};  // the status of the response that the member sent
    size_t bytes = 0;
    std::optional<QueryStatus> result = {};
  };
  struct Query {
    HostId asker;
    TimePoint until;  // when the query times out, by the clock of the querying host
    size_t payload_bytes = 0;
    std::map<HostId, Member> members = {};
    size_t results = 0;
    size_t long_bytes = 0;  // total size of the sent responses that needed more than one datagram
    bool is_over = false;
  };

  explicit QueryChecker(Checkers* checkers) : checkers_(*checkers) {}

  static std::string Name(int number);
  static std::string Payload(int number, size_t bytes);
  static core::QueryResult Answer(int number, const HostId& member, QueryStatus status,
                                  size_t bytes);

  int count() const { return static_cast<int>(queries_.size()); }
  const Query& query(int number) const { return queries_.at(static_cast<size_t>(number)); }

  // ---- Observations on the querying host; `local` is the time by that host's clock ----
  int ObserveBegin(Query query);  // returns the number assigned to the query
  void ObserveCancel(int number) { At(number).is_over = true; }
  // In ObserveResult() and ObserveEnd(), `number` is -1 if the report matches no open query.
  void ObserveResult(TimePoint at, TimePoint local, int number, const core::QueryReport& report,
                     const Standing& standing);
  void ObserveEnd(TimePoint at, int number);
  // Checks that `next`, the time of the querying node's next timer, is early enough to end the
  // query on time. While the query is open, call this after every call into that node.
  void ObserveDeadline(TimePoint at, TimePoint local, int number, TimePoint next);

  // ---- Observations on a queried host ----
  int ObserveTake(TimePoint at, const HostId& member, wire::Level level,
                  const core::QueryReport& report);
  void ObserveAnswer(int number, const HostId& member, const core::QueryResult& answer);

 private:
  Query& At(int number) { return queries_.at(static_cast<size_t>(number)); }
  // Returns whether the query is open, and reports a violation if it is not.
  bool IsOpen(TimePoint at, int number);
  void Report(TimePoint at, Rule rule, int number, const HostId& member, std::string_view what);

  Checkers& checkers_;
  std::deque<Query> queries_;
};

}  // namespace muster::sim
