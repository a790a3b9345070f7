#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "src/base/ids.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/model/check_report.h"

namespace muster::model {

// The status that a member reports about itself for `muster status --all`.
struct MemberSummary {
  Duration uptime = Duration();
  std::string not_ready = {};  // why the member is not ready, joined by ", "; empty if ready
  uint32_t health = 0;
  uint32_t members_up = 0;  // how many members the reporting member sees as up
  uint32_t services = 0;    // the number of services on the reporting member
  uint32_t services_up = 0;
  uint64_t bytes_out = 0;  // bytes sent over UDP and TCP since the member started
  uint64_t bytes_in = 0;
};

// The interface through which the API sends queries to other members, and lets local applications
// respond to incoming queries. Use it only on the event loop's thread. Callbacks run later on the
// loop, never inside a call. Ask() and Serve() return a Handle that keeps the operation active. A
// callback may release its own handle, and a handle may outlive this object.
class Queries {
 public:
  virtual ~Queries() = default;
  using Handle = std::shared_ptr<void>;

  // ---- Sending queries ----
  // The name of the built-in query that requests a MemberSummary. It cannot collide with a user's
  // query, because user-defined names cannot contain parentheses.
  static constexpr std::string_view kSummary = "(status)";
  // Decodes a member's response to the built-in query kSummary. Returns nullopt if it is malformed.
  virtual std::optional<MemberSummary> ReadSummary(std::string_view data) const = 0;

  // The built-in query for the health checks of a service, its payload, and its response.
  static constexpr std::string_view kChecks = "(check)";
  virtual std::string WriteCheckQuery(const CheckQuery& query) const = 0;
  virtual std::optional<std::vector<CheckReport>> ReadCheckReports(std::string_view data) const = 0;

  struct Listener {
    std::function<void(const HostId& member, core::QueryResult result)> on_result;
    std::function<void()> on_end;  // called after on_result has run for every queried member
  };
  // Starts a query (see core::asking::QueryPort::Begin). Releasing the handle cancels the query
  // without calling the listener.
  virtual absl::StatusOr<Handle> Ask(core::asking::Query query, Listener listener) = 0;

  // ---- Responding to queries ----
  struct Incoming {
    uint64_t id = 0;
    HostId from;
    std::string name;  // the query's name, already validated with IsEventName()
    std::string payload;
    TimePoint until;  // when the sender stops waiting for the response
  };
  using NameFilter = std::function<bool(std::string_view name)>;
  // Registers a responder: `take` receives the incoming queries that match `name`, and must respond
  // with Answer(). Releasing the handle unregisters the responder and fails its unanswered queries.
  // Each query goes to only one responder: a matching [[handler]] from the config file if there is
  // one, or else the matching caller of Serve() with the fewest unanswered queries.
  virtual Handle Serve(NameFilter name, std::function<void(const Incoming&)> take) = 0;
  // Responds to a query that was received through Serve(). Returns false if it is not pending.
  virtual bool Answer(uint64_t id, core::QueryResult result) = 0;

  // Counts the outcomes of incoming queries since startup, excluding the built-in queries.
  struct Stats {
    uint64_t answered = 0;
    uint64_t failed = 0;
    uint64_t no_handler = 0;
    uint64_t late = 0;  // queries that ended before there was a response
    core::asking::QueryBytes bytes = {};
  };
  virtual Stats stats() const = 0;
};

}  // namespace muster::model
