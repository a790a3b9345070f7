#include "src/agent/handlers/query_handlers.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "src/base/check.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"
#include "src/runtime/loop/clock.h"

namespace muster::agent {
namespace {

constexpr Duration kPauseAfterLack = Duration::Millis(200);

// A shortage of descriptors, processes or memory, or an executable that is still being written.
bool IsTransientSpawnError(int error) {
  return error == EMFILE || error == ENFILE || error == EAGAIN || error == ENOMEM ||
         error == ETXTBSY;
}

// The result goes to another host, so it omits the program's name, arguments and standard error.
core::QueryResult ResultOfRun(const runtime::ProgramRun::Result& run) {
  if (run.problem.empty()) return {.data = run.data};
  return {.status = core::QueryResult::Status::kFailed,
          .data = run.data.size() <= core::asking::kQueryBytesMax ? run.data : "",
          .detail = ProblemOfHandler(run),
          .exit_code = static_cast<uint32_t>(run.exit_code)};
}

}  // namespace

QueryHandlers::QueryHandlers(uv_loop_t* loop, TagsOf tags_of, TextOf text_of,
                             api::HandlerStats* stats)
    : loop_(loop),
      tags_of_(std::move(tags_of)),
      text_of_(std::move(text_of)),
      stats_(stats),
      pause_(loop) {
  for (Slot& slot : slots_) slot.process.KeepData(core::asking::kQueryBytesMax);
  posts_.Start(loop);
}

QueryHandlers::~QueryHandlers() { MUSTER_CHECK(is_idle()); }

void QueryHandlers::Add(const HandlerSettings* settings, RunRecord* record) {
  handlers_.push_back({settings, record});
}

bool QueryHandlers::HasJobOf(const HandlerSettings* settings) const {
  const auto is_its = [settings](const Job& job) { return job.handler.settings == settings; };
  return std::ranges::any_of(waiting_, is_its) || std::ranges::any_of(slots_, is_its, &Slot::job);
}

void QueryHandlers::Stop(std::function<void()> stopped) {
  waiting_.clear();
  pause_.Stop();
  for (Slot& slot : slots_) {
    slot.job.reply = nullptr;
    slot.process.Kill();
  }
  stopped_ = std::move(stopped);
  if (is_idle()) std::exchange(stopped_, nullptr)();
}

bool QueryHandlers::is_idle() const {
  return std::none_of(slots_.begin(), slots_.end(),
                      [](const Slot& slot) { return slot.process.is_running(); });
}

bool QueryHandlers::Take(const api::Queries::Incoming& query, Reply reply) {
  const wire::Tags* const tags = tags_of_(query.from);
  const auto first = std::find_if(handlers_.begin(), handlers_.end(), [&](const Handler& handler) {
    return handler.settings->WantsQuery(query.name, tags);
  });
  if (first == handlers_.end()) return false;
  waiting_.push_back({*first, query, std::move(reply)});
  Wake();
  return true;
}

void QueryHandlers::Drop(uint64_t id) {
  std::erase_if(waiting_, [id](const Job& job) { return job.query.id == id; });
  for (Slot& slot : slots_) {
    if (slot.job.query.id == id) slot.job.is_dropped = true;
  }
}

// Starting a program takes several system calls, so at most one starts per event loop iteration.
void QueryHandlers::Wake() {
  if (waiting_.empty() || std::exchange(is_woken_, true)) return;
  posts_.Post([this] {
    is_woken_ = false;
    StartNext();
  });
}

bool QueryHandlers::HasRoomFor(const Job& job) const {
  size_t of_handler = 0;
  size_t of_name = 0;
  for (const Slot& slot : slots_) {
    if (!slot.process.is_running()) continue;
    if (slot.job.handler.settings == job.handler.settings) ++of_handler;
    if (slot.job.query.name == job.query.name) ++of_name;
  }
  return of_handler < kOfOneHandlerMax && of_name < kOfOneNameMax;
}

void QueryHandlers::StartNext() {
  const auto slot = std::find_if(slots_.begin(), slots_.end(),
                                 [](const Slot& each) { return !each.process.is_running(); });
  if (slot == slots_.end() || pause_.is_active()) return;
  const auto next = std::find_if(waiting_.begin(), waiting_.end(),
                                 [this](const Job& job) { return HasRoomFor(job); });
  if (next == waiting_.end()) return;
  slot->job = std::move(*next);
  waiting_.erase(next);
  const HandlerSettings& settings = *slot->job.handler.settings;
  slot->process.Start(
      loop_, settings.config.run, runtime::OpenMemoryFile(text_of_(slot->job.query) + "\n"),
      settings.timeout,
      [this, slot](const runtime::ProgramRun::Result& result) { HandleEnd(*slot, result); });
  Wake();
}

bool QueryHandlers::PutBack(const Job& job, const runtime::ProgramRun::Result& result) {
  // Stop retrying early enough to report the failure to the querying member.
  const bool has_time = runtime::MonotonicNow() + kPauseAfterLack * 5 < job.query.until;
  if (!IsTransientSpawnError(result.start_error) || job.is_dropped || !has_time) return false;
  waiting_.push_front(job);
  pause_.Start(static_cast<uint64_t>(kPauseAfterLack.millis()), [this] { Wake(); });
  return true;
}

void QueryHandlers::HandleEnd(Slot& slot, const runtime::ProgramRun::Result& result) {
  const Job job = std::exchange(slot.job, Job());
  if (job.reply) {
    if (!PutBack(job, result)) {
      job.reply(ResultOfRun(result));
      ++(result.problem.empty() ? stats_->succeeded : stats_->failed);
    }
    job.handler.record->Note(*job.handler.settings, "query", job.query.name, result);
  }
  Wake();
  if (stopped_ && is_idle()) std::exchange(stopped_, nullptr)();
}

}  // namespace muster::agent
