#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/handlers.h"
#include "src/api/offer/backend.h"
#include "src/api/schema/schema.h"
#include "src/base/strings.h"
#include "src/runtime/peer_target.h"

// Requests that change something: join, leave, tags, planned absences.

namespace muster::api {
namespace {

constexpr size_t kJoinTargetsMax = 64;
// Below the default --timeout of the commands (10 s), above core::Options::stream_budget (8 s).
constexpr Duration kJoinFor = Duration::Seconds(9);

// Collects the results of one join. Answers after the last result, or after kJoinFor.
class JoinJob {
 public:
  JoinJob(std::weak_ptr<Context> context, std::shared_ptr<Exchange> exchange,
          std::vector<std::string> targets)
      : context_(std::move(context)),
        exchange_(std::move(exchange)),
        targets_(std::move(targets)) {}

  const std::vector<std::string>& targets() const { return targets_; }
  void set_timer(Timers::Id timer) { timer_ = timer; }
  void Add(const std::string& target, const Address& address, const std::string& error) {
    if (answered_) return;
    heard_of_.push_back(target);
    answer_.joined += error.empty() ? 1 : 0;
    AddResult(address.is_set() ? address.ToString() : target, target, error);
  }
  void Answer() {
    if (std::exchange(answered_, true)) return;
    if (const auto context = context_.lock()) context->timers.Cancel(timer_);
    for (const std::string& target : targets_) {
      if (std::find(heard_of_.begin(), heard_of_.end(), target) == heard_of_.end()) {
        AddResult(target, target, absl::StrCat("no answer within ", FormatDuration(kJoinFor)));
      }
    }
    exchange_->Answer(MakeReply(ToJson(std::move(answer_))));
  }

 private:
  void AddResult(const std::string& address, const std::string& target, const std::string& error) {
    answer_.results.push_back({address, error.empty(), error, target, {}});
  }

  std::weak_ptr<Context> context_;
  std::shared_ptr<Exchange> exchange_;
  std::vector<std::string> targets_;
  std::vector<std::string> heard_of_;
  JoinAnswer answer_;
  Timers::Id timer_ = 0;
  bool answered_ = false;
};

absl::StatusOr<JoinRequest> ParseJoin(const std::string& body) {
  absl::StatusOr<JoinRequest> request = ReadRequest<JoinRequest>(body);
  if (!request.ok()) {
    // The error text quotes the body, which can hold a key.
    if (body.find("keys") == std::string::npos) return request.status();
    return absl::InvalidArgumentError("the body should be {\"addresses\": [...], \"keys\": [...]}");
  }
  std::vector<std::string>& addresses = request->addresses;
  if (addresses.empty()) return absl::InvalidArgumentError("no address to join");
  if (addresses.size() > kJoinTargetsMax) {
    return absl::InvalidArgumentError(absl::StrCat(addresses.size(), " addresses given; at most ",
                                                   kJoinTargetsMax, " are allowed"));
  }
  for (std::string& address : addresses) {
    const absl::StatusOr<runtime::PeerTarget> target = runtime::PeerTarget::Parse(address);
    if (!target.ok()) return target.status();
    address = target->text;
  }
  return request;
}

void Join(const std::shared_ptr<Context>& context, const std::shared_ptr<Exchange>& exchange,
          std::vector<std::string> targets) {
  auto job = std::make_shared<JoinJob>(context, exchange, std::move(targets));
  job->set_timer(context->timers.Set(context->backend->now() + kJoinFor, [job] { job->Answer(); }));
  context->backend->Join(
      job->targets(),
      [job](const std::string& target, const Address& address, const std::string& error) {
        job->Add(target, address, error);
      },
      [job] { job->Answer(); });
}

}  // namespace

void DoJoin(const std::shared_ptr<Context>& context, const Call& call) {
  absl::StatusOr<JoinRequest> request = ParseJoin(call.request().body);
  if (!request.ok()) {
    call.exchange->Answer(MakeError(request.status()));
    return;
  }
  if (!request->keys) return Join(context, call.exchange, std::move(request->addresses));
  Encryption* const encryption = context->backend->encryption();
  if (call.request().caller != Caller::kOwner || encryption == nullptr) {
    call.exchange->Answer(MakeError("forbidden", "only the agent's user may give it a key",
                                    "use the agent's unix socket, as the agent's user"));
    return;
  }
  encryption->Install(
      *request->keys,
      [weak = std::weak_ptr<Context>(context), exchange = call.exchange,
       targets = std::move(request->addresses)](const absl::StatusOr<bool>& needs_restart) {
        const auto alive = weak.lock();
        if (!needs_restart.ok()) {
          exchange->Answer(MakeError(needs_restart.status()));
        } else if (*needs_restart) {
          JoinAnswer answer;
          answer.needs_restart = true;
          exchange->Answer(MakeReply(ToJson(std::move(answer))));
        } else if (alive != nullptr) {
          Join(alive, exchange, targets);
        }
      });
}

void DoLeave(const std::shared_ptr<Context>& context, const Call& call) {
  LeaveProgress& leave = context->leave;
  leave.waiting.push_back(call.exchange);
  if (!leave.outcome) {
    const absl::Status begun = context->backend->Leave();
    // If the agent is leaving already, this request waits for the same end.
    const bool under_way = absl::IsFailedPrecondition(begun) && context->backend->status().leaving;
    if (!begun.ok() && !under_way) {
      leave.waiting.pop_back();
      call.exchange->Answer(MakeError(begun));
      return;
    }
    leave.ours = leave.ours || begun.ok();
  }
  // The leave may have ended already, for example if there is no other member.
  if (leave.outcome) {
    context->timers.Set(context->backend->now(), [weak = std::weak_ptr<Context>(context)] {
      if (const auto alive = weak.lock()) FinishLeave(alive);
    });
  }
}

namespace {

// Uses a timer: `on_left` may close the server, which must not happen inside an HTTP callback.
void TellHost(const std::shared_ptr<Context>& context, TimePoint at) {
  context->timers.Set(at, [weak = std::weak_ptr<Context>(context)] {
    const auto alive = weak.lock();
    if (alive == nullptr || std::exchange(alive->leave.told_host, true)) return;
    if (alive->on_left) alive->on_left();
  });
}

}  // namespace

void FinishLeave(const std::shared_ptr<Context>& context) {
  LeaveProgress& leave = context->leave;
  if (!leave.outcome) return;
  const Json json = ToJson(LeaveAnswer{static_cast<int64_t>(leave.outcome->asked),
                                       static_cast<int64_t>(leave.outcome->confirmed)});
  const std::vector<std::shared_ptr<Exchange>> waiting = std::move(leave.waiting);
  leave.waiting.clear();
  leave.answers_on_their_way += waiting.size();
  for (const std::shared_ptr<Exchange>& exchange : waiting) {
    exchange->OnDone([weak = std::weak_ptr<Context>(context)] {
      const auto alive = weak.lock();
      if (alive == nullptr || --alive->leave.answers_on_their_way > 0) return;
      if (alive->leave.ours) TellHost(alive, alive->backend->now());
    });
    exchange->Answer(MakeReply(json));
  }
  if (leave.ours) {
    TellHost(context, context->backend->now() + context->limits.leave_answer_for);
  }
}

void DoSetTags(const std::shared_ptr<Context>& context, const Call& call) {
  const absl::StatusOr<TagsRequest> request = ReadRequest<TagsRequest>(call.request().body);
  absl::Status done = request.status();
  if (done.ok() && !request->tags && !request->remove) {
    done = absl::InvalidArgumentError("the body has neither 'tags' nor 'remove'");
  }
  Backend& backend = *context->backend;
  if (done.ok()) {
    done = backend.ChangeTags(request->tags.value_or(StringMap()),
                              request->remove.value_or(std::vector<std::string>()));
  }
  if (!done.ok()) return call.exchange->Answer(MakeError(done));
  const Member self = backend.member(static_cast<size_t>(backend.IndexOf(backend.self())));
  call.exchange->Answer(MakeReply(ToJson(TagsAnswer{*self.tags})));
}

void DoSetAway(const std::shared_ptr<Context>& context, const Call& call) {
  const absl::StatusOr<AwayRequest> request = ReadRequest<AwayRequest>(call.request().body);
  absl::Status done = request.status();
  Duration length;
  if (done.ok() && !ParseDuration(request->duration, &length)) {
    done = absl::InvalidArgumentError(
        absl::StrCat("'", request->duration, "' is not a duration, such as 5m or 1h"));
  }
  Backend& backend = *context->backend;
  if (done.ok()) done = backend.SetAway(length);
  if (!done.ok()) {
    const bool is_too_long = length > core::MemberTable::kAwayMax;
    call.exchange->Answer(
        is_too_long
            ? MakeError("bad_request", absl::StrCat("'", request->duration, "': ", done.message()),
                        "use 'muster leave', and start the agent again when it is back")
            : MakeError(done));
    return;
  }
  const TimePoint back_at = backend.back_at(backend.self());
  AwayAnswer answer;
  if (!back_at.is_never()) answer.away_until = FormatTime(backend.ToUnixMicros(back_at));
  call.exchange->Answer(MakeReply(ToJson(std::move(answer))));
}

void DoReload(const std::shared_ptr<Context>& context, const Call& call) {
  if (!context->on_reload) {
    return call.exchange->Answer(MakeError("unavailable", "this agent has no files to read"));
  }
  context->on_reload([exchange = call.exchange](const auto& needs_restart) {
    exchange->Answer(needs_restart.ok() ? MakeReply(ToJson(ReloadAnswer{*needs_restart}))
                                        : MakeError(needs_restart.status()));
  });
}

void DoRestart(const std::shared_ptr<Context>& context, const Call& call) {
  context->on_restart([exchange = call.exchange, own = context->backend->info().version](
                          const absl::StatusOr<std::string>& version) {
    if (!version.ok()) {
      exchange->Answer(MakeError(version.status(),
                                 absl::StrCat("the old program runs on (muster ", own,
                                              "); install a program that starts, or correct the "
                                              "agent's settings")));
      return;
    }
    Reply reply = MakeReply(ToJson(RestartAnswer{*version, getpid()}));
    // The client's next request must come over a new connection, which the new program accepts.
    reply.is_last = true;
    exchange->Answer(std::move(reply));
  });
}

}  // namespace muster::api
