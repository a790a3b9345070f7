#include "src/member/queries/query_hub.h"

#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/base/error.h"
#include "src/base/error_codes.h"
#include "src/base/user_event.h"
#include "src/member/queries/query_texts.h"
#include "src/runtime/loop/clock.h"

namespace muster::member {
namespace {

using QueryStatus = core::QueryResult::Status;

core::QueryResult FailedWith(std::string detail) {
  return {.status = QueryStatus::kFailed, .detail = std::move(detail)};
}

}  // namespace

QueryHub::QueryHub(Options options)
    : options_(std::move(options)), patience_(options_.loop, runtime::Timer::kBackground) {
  posts_.Start(options_.loop);
}

void QueryHub::Open(Duration patience) {
  is_open_ = true;
  suspension_.reset();
  patience_.Stop();
  if (patience > Duration::Zero()) {
    patience_.Start(static_cast<uint64_t>(patience.millis_ceil()), [this] {
      patience_.Stop();
      OfferAll();
    });
  }
  posts_.Post([this] { OfferAll(); });
}

void QueryHub::Suspend(const std::string& detail) {
  suspension_ = detail;
  for (const uint64_t id : PendingIds()) {
    const auto found = pending_.find(id);
    if (found != pending_.end() && found->second.taker != nullptr) found->second.taker->Drop(id);
    Finish(id, FailedWith(detail));
  }
}

void QueryHub::Close() {
  posts_.Close();
  patience_.Close();
}

model::Queries::Stats QueryHub::stats() const {
  Stats stats = stats_;
  stats.bytes = options_.port->bytes();
  return stats;
}

model::Queries::Handle QueryHub::MakeHandle(std::function<void()> end) {
  return Handle(this, [life = std::weak_ptr(life_), end = std::move(end)](void*) {
    if (!life.expired()) end();
  });
}

// Handling is deferred, because the driver must not be called while it delivers reports.
void QueryHub::OnReports(const std::vector<core::QueryReport>& reports) {
  posts_.Post([this, later = reports]() mutable {
    for (core::QueryReport& report : later) HandleReport(std::move(report));
  });
}

void QueryHub::HandleReport(core::QueryReport report) {
  using Kind = core::QueryReport::Kind;
  if (report.kind == Kind::kQuery) {
    return HandleQuery({report.id, report.member, std::move(report.name), std::move(report.payload),
                        report.until});
  }
  if (report.kind == Kind::kOver) {
    const auto found = pending_.find(report.id);
    if (found == pending_.end()) return;
    QueryTaker* const taker = found->second.taker;
    Remove(report.id);
    ++stats_.late;
    if (taker != nullptr) taker->Drop(report.id);
    return;
  }
  const auto found = asked_.find(report.id);
  if (found == asked_.end()) return;
  // Copy the pointer, because the listener may destroy its own handle.
  const std::shared_ptr<const Listener> listener = found->second;
  if (report.kind == Kind::kResult) {
    return listener->on_result(report.member, std::move(report.result));
  }
  asked_.erase(found);
  listener->on_end();
}

// ---- Asking ----

std::optional<model::MemberSummary> QueryHub::ReadSummary(std::string_view data) const {
  return DecodeSummary(data);
}

std::string QueryHub::WriteCheckQuery(const model::CheckQuery& query) const {
  return EncodeCheckQuery(query);
}

std::optional<std::vector<model::CheckReport>> QueryHub::ReadCheckReports(
    std::string_view data) const {
  return DecodeCheckReports(data, runtime::MonotonicNow());
}

absl::StatusOr<model::Queries::Handle> QueryHub::Ask(core::asking::Query query, Listener listener) {
  absl::StatusOr<uint64_t> begun = Error(errors::kAgentStopping, "the agent is stopping");
  options_.run([&] { begun = options_.port->Begin(std::move(query)); }).IgnoreError();
  if (!begun.ok()) return begun.status();
  asked_[*begun] = std::make_shared<const Listener>(std::move(listener));
  return MakeHandle([this, id = *begun] {
    // Destroy the listener only after it has left the map, because it may own other handles.
    const auto entry = asked_.extract(id);
    if (entry.empty()) return;
    // Cancel later, because a handle may be destroyed where the driver must not be called.
    posts_.Post([this, id] { options_.run([&] { options_.port->Cancel(id); }).IgnoreError(); });
  });
}

// ---- Answering ----

void QueryHub::HandleQuery(Incoming query) {
  const uint64_t id = query.id;
  if (query.name == kSummary) return Send(id, {.data = EncodeSummary(options_.summary())});
  if (query.name == kChecks && options_.report_checks) return Send(id, ReportChecks(query.payload));
  const bool has_good_name = IsEventName(query.name);
  pending_[id].waiting = std::move(query);
  if (!has_good_name) return Finish(id, {QueryStatus::kNoHandler});
  if (suspension_) return Finish(id, FailedWith(*suspension_));
  Offer(id);
}

core::QueryResult QueryHub::ReportChecks(std::string_view payload) const {
  const std::optional<model::CheckQuery> query = DecodeCheckQuery(payload);
  if (!query) return FailedWith("it cannot parse the query");
  return {.data = EncodeCheckReports(options_.report_checks(*query), runtime::MonotonicNow())};
}

void QueryHub::Offer(uint64_t id) {
  const auto found = pending_.find(id);
  if (!is_open_ || found == pending_.end()) return;
  Pending& pending = found->second;  // invalid once a handler has responded
  std::optional<Incoming> query = std::exchange(pending.waiting, std::nullopt);
  if (!query) return;
  const auto reply = [this, id](core::QueryResult result) { Finish(id, std::move(result)); };
  for (QueryTaker* const taker : options_.takers) {
    pending.taker = taker;
    if (taker->Take(*query, reply)) return;
  }
  pending.taker = nullptr;
  if (const std::shared_ptr<Program> program = ChooseProgram(query->name)) {
    pending.program = program;
    ++program->open;
    program->last_turn = ++turns_;
    program->take(*query);
  } else if (patience_.is_active()) {
    pending.waiting = std::move(query);
  } else {
    Finish(id, {QueryStatus::kNoHandler});
  }
}

void QueryHub::OfferAll() {
  for (const uint64_t id : PendingIds()) Offer(id);
}

std::shared_ptr<QueryHub::Program> QueryHub::ChooseProgram(std::string_view name) const {
  std::shared_ptr<Program> best;
  for (const std::shared_ptr<Program>& each : programs_) {
    const bool is_better = best == nullptr || std::tie(each->open, each->last_turn) <
                                                  std::tie(best->open, best->last_turn);
    if (is_better && each->name(name)) best = each;
  }
  return best;
}

model::Queries::Handle QueryHub::Serve(NameFilter name, std::function<void(const Incoming&)> take) {
  programs_.push_back(std::make_shared<Program>(Program{std::move(name), std::move(take)}));
  if (patience_.is_active()) posts_.Post([this] { OfferAll(); });
  return MakeHandle([this, program = programs_.back()] {
    std::erase(programs_, program);
    if (program->open > 0) posts_.Post([this, program] { EndProgram(program); });
  });
}

void QueryHub::EndProgram(const std::shared_ptr<Program>& program) {
  for (const uint64_t id : PendingIds()) {
    const auto found = pending_.find(id);
    if (found == pending_.end() || found->second.program != program) continue;
    Finish(id, FailedWith("its application disconnected before responding"));
  }
}

bool QueryHub::Answer(uint64_t id, core::QueryResult result) {
  const auto found = pending_.find(id);
  if (found == pending_.end() || found->second.program == nullptr) return false;
  Finish(id, std::move(result));
  return true;
}

std::vector<uint64_t> QueryHub::PendingIds() const {
  std::vector<uint64_t> ids;
  ids.reserve(pending_.size());
  for (const auto& [id, pending] : pending_) ids.push_back(id);
  return ids;
}

bool QueryHub::Remove(uint64_t id) {
  const auto entry = pending_.extract(id);
  if (entry.empty()) return false;
  if (entry.mapped().program != nullptr) --entry.mapped().program->open;
  return true;
}

void QueryHub::Finish(uint64_t id, core::QueryResult result) {
  if (!Remove(id)) return;
  if (result.data.size() > core::asking::kQueryBytesMax) {
    result = FailedWith(absl::StrCat("its response has ", result.data.size(),
                                     " bytes; the limit is ", core::asking::kQueryBytesMax));
  }
  result.detail = TruncateLabel(result.detail);
  if (result.status == QueryStatus::kAnswered) ++stats_.answered;
  if (result.status == QueryStatus::kFailed) ++stats_.failed;
  if (result.status == QueryStatus::kNoHandler) ++stats_.no_handler;
  Send(id, std::move(result));
}

void QueryHub::Send(uint64_t id, core::QueryResult result) {
  // This fails only when the driver is closing.
  options_.run([&] { options_.port->Answer(id, std::move(result)); }).IgnoreError();
}

}  // namespace muster::member
