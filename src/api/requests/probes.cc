#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/shared_limits.h"
#include "src/base/error_codes.h"
#include "src/base/lookup_map.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/wire/codec.h"

// Probes one member, or all live members, on request.

namespace muster::api {
namespace {

// Below the default --timeout of the commands (10 s).
constexpr Duration kCheckFor = Duration::Seconds(8);

// A probe ends by itself when all paths have failed. This is only a safety net.
constexpr Duration kPingFor = Duration::Seconds(30);
// A link counts as broken after this many probes without a direct answer. One can be a lost packet.
constexpr int kDirectTries = 3;

// One reachability check. It runs up to limits.reachability_parallel probes at a time, until all
// have ended or the time is up. Its probes, its timer and its answer own it.
class Check : public std::enable_shared_from_this<Check> {
 public:
  Check(Context& context, Call& call)
      : context_(context), call_(call.shared_from_this()), members_(context.backend) {
    for (const core::MemberView& member : members_.rest()) {
      if (IsAsked(member)) probes_.push_back({member.id()});
    }
    asked_ = probes_.size();
    ++context.checks_running;
  }

  void Start(Duration longest) {
    timer_ = context_.After(longest, [self = shared_from_this()] { self->Finish(); });
    ContinueSoon();  // the copy of the member table took this turn's time
  }

 private:
  struct Probe {
    HostId id;
    int number = 1;  // of the probes to this member
  };

  bool IsAsked(const core::MemberView& member) const {
    return member.is_up() && member.id() != context_.backend.self();
  }

  // Uses a timer, because results arrive inside callbacks of the driver.
  void ContinueSoon() {
    if (std::exchange(continuing_, true)) return;
    context_.After(Duration::Zero(), [self = shared_from_this()] { self->Continue(); });
  }

  void Continue() {
    continuing_ = false;
    if (finished_) return;
    while (!probes_.empty() && on_the_way_ < context_.limits.reachability_parallel) {
      const Probe probe = probes_.front();
      probes_.pop_front();
      ++on_the_way_;
      const auto ended = [self = shared_from_this(), probe](
                             bool answered, Duration,
                             const std::vector<std::string>& tried_in_vain) {
        self->Ended(probe, answered, answered && tried_in_vain.empty());
      };
      // If that fails, the member is gone and counts as missing.
      if (!context_.backend.Ping(probe.id, ended).ok()) --on_the_way_;
    }
    if (probes_.empty() && on_the_way_ == 0) Finish();
  }

  void Ended(const Probe& probe, bool answered, bool is_direct) {
    if (finished_ || !call_->is_open()) return;
    --on_the_way_;
    if (answered) answered_.Insert(probe.id);
    if (is_direct) {
      direct_.Insert(probe.id);
    } else if (answered_.contains(probe.id) && probe.number < kDirectTries) {
      probes_.push_back({probe.id, probe.number + 1});
    }
    ContinueSoon();
  }

  void Finish() {
    finished_ = true;
    --context_.checks_running;
    context_.timers.Cancel(timer_);
    call_->InSteps([self = shared_from_this()] { return self->Write(); }).IgnoreError();
  }

  // Checks one member, and writes it unless it has answered directly.
  Outcome Write() {
    if (!members_.Sort()) return kLater;
    const Listed* const next = members_.Next();
    if (next == nullptr) {
      const ReachabilityAnswer frame{
          static_cast<int64_t>(asked_), static_cast<int64_t>(answered_.size()), {}, {}};
      const std::string rest(indirect_.AsReply(frame, &ReachabilityAnswer::indirect).body);
      return Reply{.body = missing_.PutInto(rest, KeyOf(&ReachabilityAnswer::missing))};
    }
    const core::MemberView& member = next->member;
    if (!IsAsked(member) || direct_.contains(member.id())) return kLater;
    const MemberReference who = Refer(next->shown, member.id(), member.attributes().address);
    ItemList& list = answered_.contains(member.id()) ? indirect_ : missing_;
    list.Add(DumpJson(ToJson(MemberStatus{who, wire::StateName(member.state), {}})));
    return kLater;
  }

  Context& context_;
  std::shared_ptr<Call> call_;
  MemberWalk members_;  // as they were at the start
  size_t asked_ = 0;
  std::deque<Probe> probes_;  // still to be sent
  LookupSet<HostId> answered_;
  LookupSet<HostId> direct_;  // those that have answered a ping over UDP themselves
  ItemList missing_;
  ItemList indirect_;
  size_t on_the_way_ = 0;
  Timers::Id timer_ = 0;
  bool continuing_ = false;
  bool finished_ = false;
};

}  // namespace

Outcome DoPing(Context& context, Call& call) {
  Backend& backend = context.backend;
  const absl::StatusOr<size_t> index = FindMember(backend, call.subject());
  if (!index.ok()) return MemberError(index.status());
  const HostId id = backend.view(*index).id();
  if (id == backend.self()) {
    return MakeError(Error(errors::kIsThisAgent,
                           absl::StrCat("'", call.subject(), "' is this agent itself"),
                           "ping another member, or send the request to another agent")
                         .WithKind(errors::Kind::kInvalidArgument));
  }
  call.SetDeadline(kPingFor, [] {
    return MakeError({errors::kUnavailable, "the probe did not finish", ""});
  });
  const auto then = [](bool answered, Duration rtt, const std::vector<std::string>& tried) {
    return MakeReply(PingAnswer{answered, answered ? RttMillis(rtt) : std::nullopt, tried});
  };
  MUSTER_RETURN_IF_ERROR(backend.Ping(id, call.Later(then)));
  return kLater;
}

Outcome CheckReachability(Context& context, Call& call) {
  Duration longest = kCheckFor;
  const std::string* timeout = call.target().Find("timeout");
  if (timeout != nullptr && (!ParseDuration(*timeout, &longest) || longest <= Duration::Zero() ||
                             longest > kReachabilityMax)) {
    return MakeError({errors::kBadParameter,
                      absl::StrCat("timeout '", *timeout, "' is not a duration of at most ",
                                   FormatDuration(kReachabilityMax))});
  }
  if (context.checks_running >= context.limits.checks_max) {
    return MakeError(
        {errors::kTooManyRequests,
         absl::StrCat(context.checks_running, " reachability checks are already running"),
         "try again when one of them has finished"});
  }
  std::make_shared<Check>(context, call)->Start(longest);
  return kLater;
}

}  // namespace muster::api
