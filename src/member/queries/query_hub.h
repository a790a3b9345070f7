#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/base/time.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/member/model/queries.h"
#include "src/member/queries/query_taker.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"

namespace muster::member {

// Implements model::Queries. It sends this member's queries, and dispatches each incoming query to
// one responder, in the order that README.md describes. The owner must pass the node's query
// reports to OnReports(), call Open() when its responders are ready, and finally call Close().
class QueryHub : public model::Queries {
 public:
  struct Options {
    uv_loop_t* loop = nullptr;
    core::asking::QueryPort* port = nullptr;
    // Runs `command` through runtime::Driver::Command(), the only context in which `port` may send.
    std::function<absl::Status(const std::function<void()>& command)> run;
    std::function<model::MemberSummary()> summary;
    // The permanent responders. Each query is offered to them in order, before any responder that
    // was registered with Serve(). They must live until Close().
    std::vector<QueryTaker*> takers = {};
    // Must withhold the output that another member may not have.
    std::function<std::vector<model::CheckReport>(const model::CheckQuery&)> report_checks = {};
  };
  explicit QueryHub(Options options);

  // Adds a permanent query responder after those in Options::takers. It must live until Close().
  void AddTaker(QueryTaker* taker) { options_.takers.push_back(taker); }

  // Receives incoming queries, responses and query completions from the protocol node. They are
  // handled in the next loop iteration, because the driver must not be called from its own
  // callback.
  void OnReports(const std::vector<core::QueryReport>& reports);

  // Starts dispatching incoming queries, including those that arrived earlier. Until `patience` has
  // passed, a query without a responder waits for a matching Serve() instead of being rejected,
  // which gives applications time to reconnect after a restart.
  void Open(Duration patience);
  // Fails all pending incoming queries with the message `detail`, and new ones until the next
  // Open().
  void Suspend(const std::string& detail);
  // Stops the hub. No callback runs afterwards.
  void Close();

  // ---- model::Queries ----
  std::optional<model::MemberSummary> ReadSummary(std::string_view data) const override;
  std::string WriteCheckQuery(const model::CheckQuery& query) const override;
  std::optional<std::vector<model::CheckReport>> ReadCheckReports(
      std::string_view data) const override;
  absl::StatusOr<Handle> Ask(core::asking::Query query, Listener listener) override;
  Handle Serve(NameFilter name, std::function<void(const Incoming&)> take) override;
  bool Answer(uint64_t id, core::QueryResult result) override;
  Stats stats() const override;

 private:
  // A query responder that was registered with Serve().
  struct Program {
    NameFilter name;
    std::function<void(const Incoming&)> take;
    size_t open = 0;
    // The value of the dispatch counter `turns_` when this responder last received a query. Among
    // equally busy responders, the one with the lowest value gets the next query.
    uint64_t last_turn = 0;
  };
  // An incoming query that has no response yet. Exactly one field is set.
  struct Pending {
    std::optional<Incoming> waiting = {};
    QueryTaker* taker = nullptr;
    std::shared_ptr<Program> program = nullptr;
  };

  // Returns a handle that calls `end` when it is released, unless this object was destroyed first.
  Handle MakeHandle(std::function<void()> end);
  void HandleReport(core::QueryReport report);
  void HandleQuery(Incoming query);
  core::QueryResult ReportChecks(std::string_view payload) const;
  // Dispatches the query, if it is still waiting for a responder.
  void Offer(uint64_t id);
  void OfferAll();
  std::shared_ptr<Program> ChooseProgram(std::string_view name) const;
  void EndProgram(const std::shared_ptr<Program>& program);
  // Returns the keys of `pending_`, so that a loop can respond to queries, which erases their
  // entries.
  std::vector<uint64_t> PendingIds() const;
  // Removes an incoming query from `pending_`. Returns false if the query was not pending.
  bool Remove(uint64_t id);
  void Finish(uint64_t id, core::QueryResult result);
  void Send(uint64_t id, core::QueryResult result);

  Options options_;
  runtime::PostQueue posts_;
  runtime::Timer patience_;
  bool is_open_ = false;
  std::optional<std::string> suspension_;  // the error for incoming queries after Suspend()
  std::map<uint64_t, std::shared_ptr<const Listener>> asked_;
  std::map<uint64_t, Pending> pending_;
  std::vector<std::shared_ptr<Program>> programs_;
  uint64_t turns_ = 0;
  Stats stats_;
  // Each Handle has a weak pointer to this, to detect that the hub was destroyed. It is declared
  // last so that it expires first, because destroying the stored callbacks can release handles.
  std::shared_ptr<bool> life_ = std::make_shared<bool>();
};

}  // namespace muster::member
