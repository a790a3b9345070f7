#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"

namespace muster::model {

// What a member says of itself for `muster status --all`.
struct MemberSummary {
  Duration uptime = Duration();
  std::string not_ready = {};  // the reasons, as in ReadyAnswer, with ", "; empty: it is ready
  uint32_t health = 0;
  uint32_t members_up = 0;  // in its list
  uint32_t services = 0;    // of its host
  uint32_t services_up = 0;
  uint64_t bytes_out = 0;  // UDP and TCP, in this run
  uint64_t bytes_in = 0;
};

// The queries of this member, and the programs that answer those of others. Use it only on the
// loop's thread. Callbacks run on the loop, never within a call; they may drop their handle. A
// handle may outlive this object.
class Queries {
 public:
  virtual ~Queries() = default;
  using Handle = std::shared_ptr<void>;

  // ---- Asking ----
  // Every member answers this query itself. No user can write its name.
  static constexpr std::string_view kSummary = "(status)";
  // Reads an answer to it. Unset: it is none.
  virtual std::optional<MemberSummary> ReadSummary(std::string_view data) const = 0;

  struct Listener {
    std::function<void(const HostId& member, core::QueryResult result)> on_result;
    std::function<void()> on_end;  // after one result for each member
  };
  // As core::asking::QueryPort::Begin. The query ends early, and silently, with its handle.
  virtual absl::StatusOr<Handle> Ask(core::asking::Query query, Listener listener) = 0;

  // ---- Answering ----
  struct Incoming {
    uint64_t id = 0;
    HostId from;
    std::string name;  // IsEventName
    std::string payload;
    TimePoint until;  // when the asking member stops to wait
  };
  using NameFilter = std::function<bool(std::string_view name)>;
  // Gives `take` the queries with such a name, for as long as the handle lives. Each query has one
  // taker: a [[handler]] if one matches, else the matching one with the fewest open queries. What
  // it has not answered at the end of its handle has failed.
  virtual Handle Serve(NameFilter name, std::function<void(const Incoming&)> take) = 0;
  // As core::asking::QueryPort::Answer, but only for a query that went to a taker of Serve().
  // False: no such query waits.
  virtual bool Answer(uint64_t id, core::QueryResult result) = 0;

  // What this member has said to queries, in this run. Without those for kSummary.
  struct Stats {
    uint64_t answered = 0;
    uint64_t failed = 0;
    uint64_t no_handler = 0;
    uint64_t late = 0;  // nobody waited any more
    core::asking::QueryBytes bytes = {};
  };
  virtual Stats stats() const = 0;
};

}  // namespace muster::model
