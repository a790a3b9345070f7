#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/common/long_text.h"
#include "src/api/handlers.h"
#include "src/api/offer/lookup.h"
#include "src/base/lookup_map.h"
#include "src/base/strings.h"
#include "src/wire/codec.h"

// Probes one member, or all live members, on request.

namespace muster::api {
namespace {

// Below the default --timeout of the commands (10 s).
constexpr Duration kCheckFor = Duration::Seconds(8);
constexpr Duration kCheckForMax = Duration::Seconds(60);
// A probe ends by itself when all paths have failed. This is only a safety net.
constexpr Duration kPingFor = Duration::Seconds(30);

// One reachability check. It runs up to limits.reachability_parallel probes at a time, until all
// have ended or the time is up. Its probes, its timer and its answer own it.
class Check : public std::enable_shared_from_this<Check> {
 public:
  Check(const std::shared_ptr<Context>& context, std::shared_ptr<Exchange> exchange)
      : context_(context), exchange_(std::move(exchange)), members_(*context->backend) {
    for (const core::MemberView& member : members_.rest()) {
      if (member.is_up() && member.id() != context->backend->self()) asked_.push_back(member.id());
    }
    ++context->checks_running;
  }

  void Start(Duration longest) {
    const auto context = context_.lock();
    timer_ = context->timers.Set(context->backend->now() + longest,
                                 [self = shared_from_this()] { self->Finish(); });
    ContinueSoon(*context);  // the copy of the member table took this turn's time
  }

 private:
  // Uses a timer, because results arrive inside callbacks of the driver.
  void ContinueSoon(Context& context) {
    if (std::exchange(continuing_, true)) return;
    context.timers.Set(context.backend->now(), [self = shared_from_this()] {
      self->continuing_ = false;
      self->Continue();
    });
  }

  void Continue() {
    const auto context = context_.lock();
    if (context == nullptr || finished_) return;
    while (next_ < asked_.size() && on_the_way_ < context->limits.reachability_parallel) {
      const HostId id = asked_[next_++];
      ++on_the_way_;
      const absl::Status sent = context->backend->Ping(
          id, [self = shared_from_this(), id](bool answered, Duration, const std::string&) {
            if (answered && !self->finished_) self->answered_.Insert(id);
            self->Ended();
          });
      if (!sent.ok()) --on_the_way_;  // the member is gone and counts as missing
    }
    if (next_ == asked_.size() && on_the_way_ == 0) Finish();
  }

  void Ended() {
    --on_the_way_;
    if (const auto context = context_.lock(); context != nullptr && !finished_) {
      ContinueSoon(*context);
    }
  }

  void Finish() {
    const auto context = context_.lock();
    if (context == nullptr || std::exchange(finished_, true)) return;
    --context->checks_running;
    context->timers.Cancel(timer_);
    context->slices.Add(exchange_, [self = shared_from_this()] { return self->Write(); });
  }

  // Checks one member, and writes it if it is missing. True when the answer is complete and sent.
  bool Write() {
    if (!members_.Sort()) return false;
    if (const Listed* next = members_.Next()) {
      const Member& member = next->member;
      if (!member.is_up() || member.is_self || answered_.contains(member.id)) return false;
      missing_.Add(DumpJson(ToJson(MemberStatus{
          Refer(next->shown, member.id, member.address), wire::StateName(member.state), {}})));
      return false;
    }
    const ReachabilityAnswer frame{
        static_cast<int64_t>(asked_.size()), static_cast<int64_t>(answered_.size()), {}};
    Reply reply;
    reply.body =
        missing_.PutInto(DumpJson(ToJson(frame)) + "\n", KeyOf(&ReachabilityAnswer::missing));
    exchange_->Answer(std::move(reply));
    return true;
  }

  std::weak_ptr<Context> context_;
  std::shared_ptr<Exchange> exchange_;
  MemberWalk members_;  // as they were at the start
  std::vector<HostId> asked_;
  LookupSet<HostId> answered_;
  ItemList missing_;
  size_t next_ = 0;
  size_t on_the_way_ = 0;
  Timers::Id timer_ = 0;
  bool continuing_ = false;
  bool finished_ = false;
};

// One ping. It gets the result, or an error after kPingFor.
struct PingJob {
  std::weak_ptr<Context> context;
  std::shared_ptr<Exchange> exchange;
  Timers::Id timer = 0;
  bool answered = false;

  void Answer(Reply reply) {
    if (std::exchange(answered, true)) return;
    if (const auto alive = context.lock()) alive->timers.Cancel(timer);
    exchange->Answer(std::move(reply));
  }
};

}  // namespace

void DoPing(const std::shared_ptr<Context>& context, const Call& call) {
  Backend& backend = *context->backend;
  const absl::StatusOr<size_t> index = FindMember(backend, call.subject);
  if (!index.ok()) {
    call.exchange->Answer(MemberError(index.status()));
    return;
  }
  const Member member = backend.member(*index);
  if (member.is_self) {
    call.exchange->Answer(MakeError("bad_request",
                                    absl::StrCat("'", call.subject, "' is this agent itself"),
                                    "ping another member, or send the request to another agent"));
    return;
  }
  auto job = std::make_shared<PingJob>();
  job->context = context;
  job->exchange = call.exchange;
  job->timer = context->timers.Set(backend.now() + kPingFor, [job] {
    job->Answer(MakeError("unavailable", "the probe did not end", "check the agent's log"));
  });
  const absl::Status sent =
      backend.Ping(member.id, [job](bool answered, Duration rtt, const std::string& tried) {
        PingAnswer answer;
        answer.answered = answered;
        if (answered) answer.rtt_ms = RttMillis(rtt);
        answer.tried = absl::StrSplit(tried, "; ", absl::SkipEmpty());
        job->Answer(MakeReply(ToJson(std::move(answer))));
      });
  if (!sent.ok()) job->Answer(MakeError(sent));
}

void CheckReachability(const std::shared_ptr<Context>& context, const Call& call) {
  Duration longest = kCheckFor;
  const std::string* timeout = call.target.Find("timeout");
  if (timeout != nullptr && (!ParseDuration(*timeout, &longest) || longest <= Duration::Zero() ||
                             longest > kCheckForMax)) {
    call.exchange->Answer(MakeError(
        "bad_request", absl::StrCat("timeout '", *timeout, "' is not a duration of at most ",
                                    FormatDuration(kCheckForMax))));
    return;
  }
  if (context->checks_running >= context->limits.checks_max) {
    call.exchange->Answer(MakeError(
        "busy", absl::StrCat(context->checks_running, " reachability checks are running already"),
        "try again when one of them has ended"));
    return;
  }
  std::make_shared<Check>(context, call.exchange)->Start(longest);
}

}  // namespace muster::api
