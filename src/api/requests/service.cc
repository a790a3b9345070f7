#include "src/api/requests/service.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/api/http/long_places.h"
#include "src/api/http/rights.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/base/strings.h"
#include "src/member/filters/syntax.h"
#include "src/runtime/event_log.h"

namespace muster::api {
namespace {

// HEAD is a GET without the body. A stream has no HEAD.
bool Allows(const Route& route, std::string_view method) {
  if (route.method == method) return true;
  return method == "HEAD" && route.method == "GET" && route.handler != StreamEvents &&
         route.handler != StreamQueries && route.handler != ShowClusterStatus;
}

// Finds the route of a request, or says why there is none.
std::optional<Reply> FindRoute(const Request& request, const RequestTarget& target,
                               const Route** found, std::string* subject) {
  std::string allow;
  for (const Route& route : Routes()) {
    if (!MatchesPattern(target, route.pattern, subject)) continue;
    *found = &route;
    if (Allows(route, request.method)) return std::nullopt;
    absl::StrAppend(&allow, allow.empty() ? "" : ", ", ToAbsl(route.method));
    if (Allows(route, "HEAD")) absl::StrAppend(&allow, ", HEAD");
  }
  const std::string path = request.target.substr(0, request.target.find('?'));
  if (allow.empty()) {
    return MakeError({errors::kUnknownPath,
                      absl::StrCat("unknown path '", path.substr(0, 200), "'"),
                      "GET /v1 lists all routes"});
  }
  Reply reply = MakeError({errors::kWrongMethod,
                           absl::StrCat(request.method, " is not allowed for '", path, "'"),
                           absl::StrCat("use ", allow)});
  reply.allow = allow;
  return reply;
}

// The list that the answer is made from.
std::optional<standing::List> ListOf(const Route& route, const RequestTarget& target) {
  const auto handler = route.handler;
  const bool is_of_owners = handler == FindOwner || handler == ListOwners;
  if (handler == ListRetained) return standing::List::kValues;
  if (handler == ListServices || handler == ListPrometheusTargets || handler == ExplainService ||
      (is_of_owners && target.Find("service") != nullptr)) {
    return standing::List::kServices;
  }
  if (handler == ListMembers || handler == ShowMember || is_of_owners || handler == AskMembers ||
      handler == ShowClusterStatus) {
    return standing::List::kMembers;
  }
  return std::nullopt;
}

// Whether the request gives a wrong result on an agent that has not joined.
bool NeedsPeers(const Route& route, const RequestTarget& target) {
  const auto handler = route.handler;
  return ListOf(route, target) || handler == ExplainMember || handler == DoPing ||
         handler == CheckReachability || handler == DoForceLeave || handler == ChangeKeys;
}

// A blocking read has its own time limit, and a client with Muster-Retry does its own waiting.
Needs NeedsOf(const Route& route, const RequestTarget& target, const Request& request) {
  const bool waits_itself = target.Find("wait") != nullptr || request.retries.has_value();
  return {ListOf(route, target), NeedsPeers(route, target) && !waits_itself};
}

// A client that retries can also wait for agreement or for receipts. The agent cannot delay those
// requests itself, because the status must stay available, and events must keep their order.
bool MustRetry(const Backend& backend, const Route& route, const Call& call) {
  if (!call.request().retries.value_or(false)) return false;
  const bool may_wait = route.handler == ShowStatus || route.handler == SendUserEvent;
  return (NeedsPeers(route, call.target()) || (may_wait && IsLong(call.request()))) &&
         AwaitsName(backend.facts());
}

std::optional<Reply> CheckParameters(const Route& route, const RequestTarget& target) {
  const auto known = absl::StrSplit(ToAbsl(route.parameters), ' ', absl::SkipEmpty());
  for (const auto& [name, value] : target.query) {
    if (std::find(known.begin(), known.end(), name) != known.end()) continue;
    return MakeError(
        {errors::kBadParameter, absl::StrCat("unknown parameter '", name.substr(0, 80), "'"),
         route.parameters.empty() ? "this request takes no parameters"
                                  : absl::StrCat("known parameters: ", ToAbsl(route.parameters))});
  }
  // It has no effect here. Its purpose is that agents without negated tag filters reject it.
  if (const auto flag = target.Flag("negation"); !flag.ok()) return MakeError(flag.status());
  return std::nullopt;
}

// What the parameters `name` and `service` of a route select.
filters::Names NamesOf(const Route& route, std::string_view parameter) {
  const auto handler = route.handler;
  if (parameter == "service" || handler == ListServices) return filters::Names::kServices;
  if (handler == ListMembers) return filters::Names::kMembers;
  const bool is_of_events =
      handler == ListRetained || handler == ListCursors || handler == StreamQueries;
  return is_of_events ? filters::Names::kEvents : filters::Names::kAny;
}

// Describes the first filter that can never match.
std::string FilterWarningOf(const Route& route, const RequestTarget& target) {
  if (route.handler == ShowPage) return "";
  for (const auto& [key, value] : target.query) {
    std::string warning;
    if (key == "tag") warning = filters::TagWarning(value);
    if (key == "name" || key == "service") {
      const filters::Names names = NamesOf(route, key);
      const bool selects_all = value.empty() && names == filters::Names::kAny;
      if (!selects_all) warning = filters::GlobWarning(names, value);
    }
    if (!warning.empty()) return warning;
  }
  return "";
}

}  // namespace

Service::Service(Backend* backend, EventHub* hub, Addresses addresses, const Limits& limits,
                 std::function<void()> on_earlier)
    : context_(std::make_shared<Context>(backend, hub, std::move(addresses), limits)),
      on_earlier_(on_earlier),
      version_(backend->version()) {
  context_->timers.set_on_earlier(std::move(on_earlier));
  hub->Watch(this);
}

Service::~Service() { context_->hub.Unwatch(this); }

void Service::HandleRequest(std::shared_ptr<Exchange> exchange) {
  Context& context = *context_;
  if (context.stopping)
    return exchange->Answer(MakeError({errors::kAgentStopping, "the agent is stopping"}));
  const Request& request = exchange->request();
  absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
  if (!target.ok()) return exchange->Answer(MakeError(target.status()));
  // An accepted request gets its warning later, when Call::QueueRead runs its handler.
  const auto reject = [&context](Exchange& rejected, Reply error) {
    rejected.Warn(context.backend.warning());
    rejected.Answer(std::move(error));
  };
  const Route* route = nullptr;
  std::string subject;
  std::optional<Reply> refusal = FindRoute(request, *target, &route, &subject);
  if (!refusal) refusal = CheckPermission(request, route->right, context.access);
  if (!refusal) refusal = CheckParameters(*route, *target);
  if (refusal) return reject(*exchange, *std::move(refusal));
  if (std::string warning = FilterWarningOf(*route, *target); !warning.empty()) {
    // Prometheus does not show response headers to its users.
    if (route->handler == ListPrometheusTargets && context.backend.now() >= next_filter_log_) {
      constexpr Duration kLogInterval = Duration::Seconds(600);
      next_filter_log_ = context.backend.now() + kLogInterval;
      runtime::LogWarning(runtime::DetailLine("http.filter", "Prometheus discovery: " + warning));
    }
    exchange->WarnOfFilter(std::move(warning));
  }
  const Needs needs = NeedsOf(*route, *target, request);
  const auto call = std::make_shared<Call>(context, std::move(exchange), *std::move(target),
                                           std::move(subject), needs);
  if (const absl::Status read = call->ReadTimeout(); !read.ok()) {
    return reject(*call->exchange(), MakeError(read));
  }
  // If the agent joined while this request was queued, the request would not wait for its list.
  if (MustRetry(context.backend, *route, *call)) {
    return call->exchange()->Answer(MakeError(NameIsHeld()));
  }
  call->QueueRead([&context, route, own = call.get()]() -> Outcome {
    // The wait for the name can also begin while the request waits for its list.
    if (!MustRetry(context.backend, *route, *own)) return route->handler(context, *own);
    own->exchange()->Warn("");  // there is no list to warn about
    return MakeError(NameIsHeld());
  });
}

bool Service::WouldHold(const Request& request) const {
  const standing::Facts facts = context_->backend.facts();
  const auto is_on_its_way = std::bind_front(standing::IsOnItsWay, std::cref(facts));
  // Both of them wait for the members.
  if (!is_on_its_way(standing::List::kServices) && !is_on_its_way(standing::List::kValues) &&
      !AwaitsName(facts)) {
    return false;
  }
  const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
  const Route* route = nullptr;
  std::string subject;
  if (!target.ok() || FindRoute(request, *target, &route, &subject)) return false;
  return NeedsOf(*route, *target, request).IsPending(facts);
}

void Service::OnEvent(TimePoint now, const core::Event& event) {
  const uint64_t version = context_->backend.info().first_version + event.version;
  if (version > version_) {
    version_ = version;
    lists_changed_ = true;
    context_->changed = now;
  }
  if (event.type == core::EventType::kLeaveDone) {
    context_->leave.outcome = {static_cast<int64_t>(event.asked),
                               static_cast<int64_t>(event.value)};
    if (std::string warning = context_->backend.leave_warning(); !warning.empty()) {
      context_->leave.outcome->warning = std::move(warning);
    }
    leave_done_ = true;
  }
  if (event.type == core::EventType::kStopEvicted) TellHolders(kHostIsEvicted);
  if (event.type == core::EventType::kIsolationLasts) TellHolders(kHostIsIsolated);
  if (event.type == core::EventType::kSelfIsolated && event.value == 0) TellHolders("");
  context_->verdicts.Note(now, event);
  if (IsPublic(event.type)) {
    ++context_->event_counts[event.type];
    context_->candidates.Note(now, event);
  }
  if (lists_changed_ || leave_done_) on_earlier_();
}

void Service::OnServices(const ServiceChange* change) {
  if (change != nullptr) context_->candidates.Note(context_->backend.now(), *change);
  lists_changed_ = true;
  on_earlier_();
}

void Service::TellHolders(const std::string& notice) {
  context_->notice = notice.empty() ? "" : DumpJson(ToJson(HostNotice{notice})) + "\n";
  if (notice.empty()) return;
  for (Stream* hold : context_->holds) {
    if (hold->kind() == Stream::Kind::kHoldWithNotices) hold->Write(absl::Cord(context_->notice));
  }
}

TimePoint Service::NextDeadline() const {
  return lists_changed_ || leave_done_ ? TimePoint() : context_->timers.next();
}

void Service::Run(TimePoint now) {
  if (std::exchange(lists_changed_, false)) context_->topics.LookAtAll(/*is_heartbeat=*/false);
  if (std::exchange(leave_done_, false)) FinishLeave(*context_);
  context_->timers.Run(now);
  KeepBeating();
}

// While there are streams or blocking reads, a timer sends heartbeats and drops reads of
// disconnected clients. Otherwise there is no timer, so an idle agent sleeps.
void Service::KeepBeating() {
  if (beating_ || context_->stopping) return;
  if (context_->long_requests() == 0) return;
  beating_ = true;
  context_->After(context_->limits.heartbeat, [this] {
    beating_ = false;
    for (Stream* stream : context_->streams) stream->Beat();
    for (Stream* hold : context_->holds) hold->Beat();
    context_->queries.ForEach(&LazyAnswer::Beat);
    context_->waiters.DropVanished();
    context_->topics.LookAtAll(/*is_heartbeat=*/true);  // services that expire are no event
  });
}

void Service::Stop() {
  context_->stopping = true;
  context_->hub.Unwatch(this);
  context_->timers.set_on_earlier(nullptr);
  for (Stream* stream : context_->streams) stream->End();
  context_->queries.ForEach(&LazyAnswer::End);
  context_->held.End();
  context_->waiters.Clear();
  context_->slices.Clear();
  context_->topics.Clear();
}

}  // namespace muster::api
