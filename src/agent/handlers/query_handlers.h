#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "src/agent/handlers/handler_settings.h"
#include "src/agent/handlers/run_record.h"
#include "src/api/offer/parts.h"
#include "src/api/offer/queries.h"
#include "src/member/queries/query_taker.h"
#include "src/runtime/loop/post_queue.h"
#include "src/runtime/loop/timer.h"
#include "src/runtime/programs/program_run.h"

namespace muster::agent {

// Responds to each query with the output of the first matching handler of type `query`. Before
// destroying it, call Stop() and wait for the callback.
class QueryHandlers : public member::QueryTaker {
 public:
  // Limits on concurrent handler processes, not counting event handlers. The two lower limits
  // prevent one handler or one query name from using all slots.
  static constexpr size_t kRunningMax = 8;
  static constexpr size_t kOfOneHandlerMax = 6;
  static constexpr size_t kOfOneNameMax = 4;

  // Formats a query as JSON for the handler's standard input.
  using TextOf = std::function<std::string(const api::Queries::Incoming& query)>;

  // `loop` and `stats` must outlive this object.
  QueryHandlers(uv_loop_t* loop, TagsOf tags_of, TextOf text_of, api::HandlerStats* stats);
  ~QueryHandlers() override;  // requires is_idle()

  // Adds a handler; call it in the order of the config file. Both pointers must stay valid until
  // RemoveAll() has been called and HasJobOf() returns false.
  void Add(const HandlerSettings* settings, RunRecord* record);
  // Removes all handlers. Queries that were already accepted still get a response.
  void RemoveAll() { handlers_.clear(); }
  bool HasJobOf(const HandlerSettings* settings) const;
  // Discards the waiting queries and kills the handler processes without replying. Suspend the
  // QueryHub first, because that notifies the querying members. `stopped` runs, possibly
  // synchronously, when no process is left.
  void Stop(std::function<void()> stopped);
  bool is_idle() const;

  // ---- QueryTaker ----
  bool Take(const api::Queries::Incoming& query, Reply reply) override;
  // Cancels a waiting query. A running handler is not killed, because it could leave partial work.
  void Drop(uint64_t id) override;

 private:
  struct Handler {
    const HandlerSettings* settings = nullptr;
    RunRecord* record = nullptr;
  };
  struct Job {
    Handler handler;
    api::Queries::Incoming query;
    Reply reply;  // null if Stop() has killed the process
    bool is_dropped = false;
  };
  struct Slot {
    Job job;
    runtime::ProgramRun process;
  };

  void Wake();
  bool HasRoomFor(const Job& job) const;
  void StartNext();
  // Requeues the query if a transient error kept its handler from starting. Returns whether it did.
  bool PutBack(const Job& job, const runtime::ProgramRun::Result& result);
  void HandleEnd(Slot& slot, const runtime::ProgramRun::Result& result);

  uv_loop_t* const loop_;
  const TagsOf tags_of_;
  const TextOf text_of_;
  api::HandlerStats* const stats_;
  std::vector<Handler> handlers_;
  std::deque<Job> waiting_;  // bounded by the core's limit on open queries
  std::array<Slot, kRunningMax> slots_;
  runtime::PostQueue posts_;
  runtime::Timer pause_;  // delays the retry after a transient failure to start a handler
  bool is_woken_ = false;
  std::function<void()> stopped_;
};

}  // namespace muster::agent
