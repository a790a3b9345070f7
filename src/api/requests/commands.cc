#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/offer/backend.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/schema.h"
#include "src/base/error_codes.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/runtime/peer_target.h"

// Requests that change something: join, leave, tags, planned absences.

namespace muster::api {
namespace {

constexpr size_t kJoinTargetsMax = 64;
// Below the default --timeout of the commands (10 s), above core::Options::stream_budget (8 s).
constexpr Duration kJoinFor = Duration::Seconds(9);

absl::StatusOr<JoinRequest> ParseJoin(const std::string& body) {
  absl::StatusOr<JoinRequest> request = ReadRequest<JoinRequest>(body);
  if (!request.ok()) return request;
  std::vector<std::string>& addresses = request->addresses;
  if (addresses.empty()) return Error(errors::kBadField, "addresses: no address to join");
  if (addresses.size() > kJoinTargetsMax) {
    return Error(errors::kBadField, absl::StrCat(addresses.size(), " addresses given; at most ",
                                                 kJoinTargetsMax, " are allowed"));
  }
  for (std::string& address : addresses) {
    const absl::StatusOr<runtime::PeerTarget> target = runtime::PeerTarget::Parse(address);
    if (!target.ok()) return target.status();
    address = target->text;
  }
  return request;
}

JoinResult ResultOfJoin(const std::string& target, const Address& address, const Error& error) {
  return {address.is_set() ? address.ToString() : target,
          error.ok(),
          error.Line(),
          target,
          {},
          Problem::Of(address.is_set() || error.Is(errors::kPeerBusy) ? error : error.At(target))};
}

// An attempt ends before kJoinFor, unless the look-up of a name has taken time, or the agent is
// waiting for its own name to become free.
Error Silence(const std::string& target, const StatusView& status) {
  if (status.last_join_error.Is(errors::kPeerBusy)) return status.last_join_error;
  if (!status.own.deferred_at.is_never()) return NameIsHeld();
  const std::string fact = absl::StrCat("no response within ", FormatDuration(kJoinFor));
  if (Address::Parse(target).ok()) return {errors::kPeerSilent, fact, "check that the host is up"};
  return {errors::kNameServerSilent, fact,
          "the DNS lookup is slow: use the IP address, or check the name servers in "
          "/etc/resolv.conf"};
}

// Responds after the last result, or after kJoinFor. The wait for the name extends that time.
Outcome Join(Backend& backend, Call& call, const std::vector<std::string>& targets) {
  const auto answer = std::make_shared<JoinAnswer>();
  const auto finish = [&backend, answer, targets] {
    JoinAnswer whole = *answer;
    for (const std::string& target : targets) {
      if (std::ranges::count(answer->results, target, &JoinResult::target) > 0) continue;
      whole.results.push_back(ResultOfJoin(target, Address(), Silence(target, backend.status())));
    }
    return MakeReply(std::move(whole));
  };
  const auto add = [answer](const std::string& target, const Address& address, const Error& error) {
    answer->joined += error.ok() ? 1 : 0;
    answer->results.push_back(ResultOfJoin(target, address, error));
  };
  call.SetDeadline(kJoinFor, [&backend, &call, finish]() -> Outcome {
    const TimePoint now = backend.now();
    const TimePoint end = std::min(now + NameWaitLeft(backend.facts()), call.hold_until());
    if (end <= now) return finish();
    call.SetDeadline(end - now, finish);
    return kLater;
  });
  backend.Join(targets, add, call.Later(finish));
  return kLater;
}

// Uses a timer: `on_left` may close the server, which must not happen inside an HTTP callback.
void TellHost(Context& context, Duration delay) {
  if (!context.leave.ours) return;
  context.After(delay, [&context] {
    if (!std::exchange(context.leave.told_host, true) && context.on_left) context.on_left();
  });
}

void TellWhoAsksForEnd(const Context& context, const Request& request) {
  if (!context.on_end_request) return;
  context.on_end_request(request.caller == Caller::kLoopback ? -1 : request.process);
}

absl::StatusOr<RestartOrder> ReadRestartOrder(Call& call) {
  RestartOrder order;
  if (const std::string* const restore = call.target().Find("restore")) order.restore = *restore;
  const std::string* const choice = call.target().Find("cluster_data");
  if (choice == nullptr) return order;
  if (*choice != "keep" && *choice != "archive") {
    return Error(errors::kBadParameter,
                 "cluster_data '" + choice->substr(0, 100) + "' must be keep or archive",
                 "use keep to rename the cluster, or archive to move this host to another one");
  }
  if (!order.restore.empty()) {
    return Error(errors::kBadParameter, "cluster_data and restore cannot be combined",
                 "change the cluster name first, and restore the archive with a second restart");
  }
  order.cluster_data = *choice == "keep" ? ClusterData::kKeep : ClusterData::kArchive;
  return order;
}

}  // namespace

Error NameIsHeld() {
  return {errors::kPeerBusy, "this agent's name is held by a member that is not responding",
          "wait until that member is marked as failed, or choose another --name"};
}

Outcome DoJoin(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const JoinRequest request, ParseJoin(call.request().body));
  Backend& backend = context.backend;
  if (!request.keys) return Join(backend, call, request.addresses);
  if (call.request().caller != Caller::kOwner || backend.encryption() == nullptr) {
    return MakeError({errors::kNeedsRight, "only the agent's user may give it an encryption key",
                      "use the agent's unix socket, as the agent's user"});
  }
  const auto then = [&backend, &call, targets = request.addresses](
                        const absl::StatusOr<bool>& needs_restart) -> Outcome {
    MUSTER_RETURN_IF_ERROR(needs_restart.status());
    return *needs_restart ? MakeReply(JoinAnswer{0, {}, true}) : Join(backend, call, targets);
  };
  backend.encryption()->Install(*request.keys, call.Later(then));
  return kLater;
}

Outcome DoLeave(Context& context, Call& call) {
  TellWhoAsksForEnd(context, call.request());
  LeaveProgress& leave = context.leave;
  if (!leave.outcome) {
    const absl::Status begun = context.backend.Leave();
    // If the agent is leaving already, this request waits for the same end.
    const bool under_way =
        absl::IsFailedPrecondition(begun) && context.backend.status().own.is_leaving;
    if (!begun.ok() && !under_way) return begun;
    leave.ours = leave.ours || begun.ok();
  }
  leave.waiting.push_back(call.exchange());
  // The leave may have ended already, for example if there is no other member.
  if (leave.outcome) context.After(Duration::Zero(), [&context] { FinishLeave(context); });
  return kLater;
}

void FinishLeave(Context& context) {
  LeaveProgress& leave = context.leave;
  leave.answers_on_their_way += leave.waiting.size();
  for (const std::shared_ptr<Exchange>& exchange : std::exchange(leave.waiting, {})) {
    exchange->OnDone([weak = context.weak_from_this()] {
      const auto alive = weak.lock();
      if (alive != nullptr && --alive->leave.answers_on_their_way == 0)
        TellHost(*alive, Duration::Zero());
    });
    exchange->Answer(MakeReply(*leave.outcome));
  }
  TellHost(context, context.limits.leave_answer_for);
}

Outcome DoSetTags(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto request, ReadRequest<TagsRequest>(call.request().body));
  if (!request.tags && !request.remove) {
    return Error(errors::kBadField, "the body has neither 'tags' nor 'remove'");
  }
  Backend& backend = context.backend;
  MUSTER_RETURN_IF_ERROR(backend.ChangeTags(request.tags.value_or(StringMap()),
                                            request.remove.value_or(std::vector<std::string>())));
  const TagsAnswer answer{backend.Find(backend.self())->attributes().tags};
  return call.WhenSaved(Stored::kTags, [answer] { return MakeReply(answer); });
}

Outcome DoSetAway(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto request, ReadRequest<AwayRequest>(call.request().body));
  Duration length;
  if (!ParseDuration(request.duration, &length)) {
    return Error(errors::kBadField, absl::StrCat("duration '", request.duration.substr(0, 100),
                                                 "' is not a duration, such as 5m or 1h"));
  }
  Backend& backend = context.backend;
  if (const absl::Status done = backend.SetAway(length); !done.ok()) {
    if (length <= core::MemberTable::kAwayMax) return done;
    return MakeError(Error::Of(done).At(absl::StrCat("duration '", request.duration, "'")));
  }
  const TimePoint back_at = backend.back_at(backend.self());
  return MakeReply(AwayAnswer{back_at.is_never() ? "" : backend.TimeText(back_at)});
}

Outcome DoReload(Context& context, Call& call) {
  if (!context.on_reload)
    return MakeError({errors::kUnavailable, "this agent has no files to reload"});
  context.on_reload(call.Later([](const absl::StatusOr<ReloadResult>& result) {
    if (!result.ok()) return MakeError(result.status());
    ReloadAnswer answer{result->needs_restart};
    if (!result->warnings.empty()) answer.warnings = result->warnings;
    if (!result->notes.empty()) answer.notes = result->notes;
    return MakeReply(std::move(answer));
  }));
  return kLater;
}

Outcome DoRestart(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const RestartOrder order, ReadRestartOrder(call));
  TellWhoAsksForEnd(context, call.request());
  context.on_restart(order, call.Later([&context, order](const absl::StatusOr<std::string>& version,
                                                         bool changes_cluster) {
    if (!version.ok()) {
      const Error error = Error::Of(version.status());
      return MakeError(error.WithRemedy(
          absl::StrCat("the old binary keeps running (muster ", context.backend.info().version, ")",
                       error.remedy.empty() ? "" : "; ", error.remedy)));
    }
    RestartAnswer answer{*version, getpid()};
    if (order.cluster_data != ClusterData::kInfer && !changes_cluster) {
      answer.note = "--cluster-data has no effect, because the cluster name has not changed";
    }
    Reply reply = MakeReply(std::move(answer));
    // The client's next request must come over a new connection, which the new program accepts.
    reply.is_last = true;
    return reply;
  }));
  return kLater;
}

}  // namespace muster::api
