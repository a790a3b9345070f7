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

// Answers queries with the output of the handlers that name the type `query`.
class QueryHandlers : public member::QueryTaker {
 public:
  // Programs at a time, beside those for events. The lower limits keep room for other handlers, and
  // for other names of the same handler.
  static constexpr size_t kRunningMax = 8;
  static constexpr size_t kOfOneHandlerMax = 6;
  static constexpr size_t kOfOneNameMax = 4;

  // The JSON of a query, for the standard input of its program.
  using TextOf = std::function<std::string(const api::Queries::Incoming& query)>;

  // `loop` and `stats` must outlive this object.
  QueryHandlers(uv_loop_t* loop, TagsOf tags_of, TextOf text_of, api::HandlerStats* stats);
  ~QueryHandlers() override;  // only when idle

  // Call it in the order of the config file. Both must live until RemoveAll(), and while
  // HasJobOf().
  void Add(const HandlerSettings* settings, RunRecord* record);
  // The queries that were taken are still answered.
  void RemoveAll() { handlers_.clear(); }
  bool HasJobOf(const HandlerSettings* settings) const;
  // Forgets the waiting queries and kills the programs, without a reply: first suspend the
  // QueryHub, which tells the asking members. `stopped` runs when no program is left, maybe within
  // the call.
  void Stop(std::function<void()> stopped);
  bool is_idle() const;

  // ---- QueryTaker ----
  bool Take(const api::Queries::Incoming& query, Reply reply) override;
  // A program that has started runs on: half of its work could be worse than all of it.
  void Drop(uint64_t id) override;

 private:
  struct Handler {
    const HandlerSettings* settings = nullptr;
    RunRecord* record = nullptr;
  };
  struct Job {
    Handler handler;
    api::Queries::Incoming query;
    Reply reply;  // null: Stop() has killed its program
    bool is_dropped = false;
  };
  struct Slot {
    Job job;
    runtime::ProgramRun process;
  };

  void Wake();
  bool HasRoomFor(const Job& job) const;
  void StartNext();
  // True: the program could not start, and the query waits again.
  bool PutBack(const Job& job, const runtime::ProgramRun::Result& result);
  void HandleEnd(Slot& slot, const runtime::ProgramRun::Result& result);

  uv_loop_t* const loop_;
  const TagsOf tags_of_;
  const TextOf text_of_;
  api::HandlerStats* const stats_;
  std::vector<Handler> handlers_;
  std::deque<Job> waiting_;  // the core limits them
  std::array<Slot, kRunningMax> slots_;
  runtime::PostQueue posts_;
  runtime::Timer pause_;  // after a lack that kept a program from starting
  bool is_woken_ = false;
  std::function<void()> stopped_;
};

}  // namespace muster::agent
