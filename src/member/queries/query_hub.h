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

// Asks members, and gives each query of others to one taker. README.md has the order.
class QueryHub : public model::Queries {
 public:
  struct Options {
    uv_loop_t* loop = nullptr;
    core::asking::QueryPort* port = nullptr;
    // Runs a command in which the port may be used. As runtime::Driver::Command.
    std::function<absl::Status(const std::function<void()>& command)> run;
    std::function<model::MemberSummary()> summary;
    // They get a query in this order, before those of Serve(). They must live until Close().
    std::vector<QueryTaker*> takers = {};
  };
  explicit QueryHub(Options options);

  // Adds one to Options::takers.
  void AddTaker(QueryTaker* taker) { options_.takers.push_back(taker); }

  // The reports of the node. They are handled in the next turn of the loop.
  void OnReports(const std::vector<core::QueryReport>& reports);

  // Begins to give queries to takers; earlier ones have waited. During `patience`, a query without
  // a taker waits for a call of Serve().
  void Open(Duration patience);
  // Fails all open queries of others with this detail, and new ones until the next Open().
  void Suspend(const std::string& detail);
  // No callback runs any more.
  void Close();

  // ---- model::Queries ----
  std::optional<model::MemberSummary> ReadSummary(std::string_view data) const override;
  absl::StatusOr<Handle> Ask(core::asking::Query query, Listener listener) override;
  Handle Serve(NameFilter name, std::function<void(const Incoming&)> take) override;
  bool Answer(uint64_t id, core::QueryResult result) override;
  Stats stats() const override;

 private:
  // A caller of Serve().
  struct Program {
    NameFilter name;
    std::function<void(const Incoming&)> take;
    size_t open = 0;
    uint64_t last_turn = 0;  // when it last got a query
  };
  // A query of others without an answer. Exactly one field is set.
  struct Pending {
    std::optional<Incoming> waiting = {};
    QueryTaker* taker = nullptr;
    std::shared_ptr<Program> program = nullptr;
  };

  // A handle that calls `end`, unless this object is gone by then.
  Handle MakeHandle(std::function<void()> end);
  void HandleReport(core::QueryReport report);
  void HandleQuery(Incoming query);
  // Does nothing unless the query waits for a taker.
  void Offer(uint64_t id);
  void OfferAll();
  std::shared_ptr<Program> ChooseProgram(std::string_view name) const;
  void EndProgram(const std::shared_ptr<Program>& program);
  // A copy, because an answer can lead to any call of this object.
  std::vector<uint64_t> PendingIds() const;
  // False: the query was not pending.
  bool Remove(uint64_t id);
  void Finish(uint64_t id, core::QueryResult result);
  void Send(uint64_t id, core::QueryResult result);

  Options options_;
  runtime::PostQueue posts_;
  runtime::Timer patience_;
  bool is_open_ = false;
  std::optional<std::string> suspension_;  // its detail
  std::map<uint64_t, std::shared_ptr<const Listener>> asked_;
  std::map<uint64_t, Pending> pending_;
  std::vector<std::shared_ptr<Program>> programs_;
  uint64_t turns_ = 0;
  Stats stats_;
  std::shared_ptr<bool> life_ = std::make_shared<bool>();  // last: callbacks can own handles
};

}  // namespace muster::member
