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

// Responds to each incoming query by running the first matching [[handler]] of type `query` and
// returning its output. Before destroying this object, call Stop() and wait for its callback.
class QueryHandlers : public member::QueryTaker {
 public:
  // The limits on concurrent query handler processes: in total, for one handler, and for one query
  // name. The last two prevent one slow handler or one kind of query from blocking all others.
  static constexpr size_t kRunningMax = 8;
  static constexpr size_t kOfOneHandlerMax = 6;
  static constexpr size_t kOfOneNameMax = 4;

  // Formats a query as JSON for the handler's standard input.
  using TextOf = std::function<std::string(const api::Queries::Incoming& query)>;

  // `loop` and `stats` must outlive this object.
  QueryHandlers(uv_loop_t* loop, TagsOf tags_of, TextOf text_of, api::HandlerStats* stats);
  // No handler process may still be running; see is_idle().
  ~QueryHandlers() override;

  // Adds a handler. Add handlers in the order of the config file, because the first match wins.
  // `settings` and `record` must stay valid until RemoveAll() has been called and
  // HasJobOf(settings) returns false.
  void Add(const HandlerSettings* settings, RunRecord* record);
  // Removes all handlers. Queries that were already accepted still get a response.
  void RemoveAll() { handlers_.clear(); }
  bool HasJobOf(const HandlerSettings* settings) const;
  // Discards the waiting queries and kills the handler processes without replying. The caller must
  // first suspend the member::QueryHub, which tells the querying members not to wait for a reply.
  // `stopped` runs, possibly synchronously, when no process is left.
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
    // Sends the response to the query. It is null if Stop() has killed the handler process.
    Reply reply;
    bool is_dropped = false;
  };
  struct Slot {
    Job job;
    runtime::ProgramRun process;
  };

  void Wake();
  bool HasRoomFor(const Job& job) const;
  void StartNext();
  // Requeues the query if a transient error kept its handler from starting, and there is time for a
  // retry. Returns whether the query was requeued.
  bool PutBack(const Job& job, const runtime::ProgramRun::Result& result);
  void HandleEnd(Slot& slot, const runtime::ProgramRun::Result& result);

  uv_loop_t* const loop_;
  const TagsOf tags_of_;
  const TextOf text_of_;
  api::HandlerStats* const stats_;
  std::vector<Handler> handlers_;
  // The queries whose handlers have not started yet. The queue needs no limit of its own, because
  // the protocol core limits the number of open queries.
  std::deque<Job> waiting_;
  std::array<Slot, kRunningMax> slots_;
  runtime::PostQueue posts_;
  runtime::Timer pause_;  // delays the retry after a transient failure to start a handler
  bool is_woken_ = false;
  std::function<void()> stopped_;
};

}  // namespace muster::agent
