#include "src/api/service.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/context/api_context.h"
#include "src/api/context/reading.h"
#include "src/api/handlers.h"
#include "src/api/offer/event_shapes.h"
#include "src/api/routes.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

bool Knows(std::string_view parameters, std::string_view name) {
  while (!parameters.empty()) {
    const std::string_view known = parameters.substr(0, parameters.find(' '));
    if (known == name) return true;
    parameters.remove_prefix(std::min(parameters.size(), known.size() + 1));
  }
  return false;
}

// HEAD is a GET without the body. An endless stream has no HEAD.
bool Allows(const Route& route, std::string_view method) {
  if (route.method == method) return true;
  return method == "HEAD" && route.method == "GET" && route.handler != StreamEvents;
}

Reply NoRoute(const Request& request, const std::string& allow) {
  const std::string path = request.target.substr(0, request.target.find('?'));
  if (allow.empty()) {
    return MakeError("not_found", absl::StrCat("unknown path '", path.substr(0, 200), "'"),
                     "GET /v1 lists all requests");
  }
  Reply reply = MakeError("method_not_allowed",
                          absl::StrCat(request.method, " is not allowed for '", path, "'"),
                          absl::StrCat("use ", allow));
  reply.allow = allow;
  return reply;
}

const Route* FindRoute(const Request& request, Call* call, std::string* allow) {
  for (const Route& route : Routes()) {
    if (!MatchesPattern(call->target, route.pattern, &call->subject)) continue;
    if (Allows(route, request.method)) return &route;
    absl::StrAppend(allow, allow->empty() ? "" : ", ", ToAbsl(route.method));
    if (Allows(route, "HEAD")) absl::StrAppend(allow, ", HEAD");
  }
  return nullptr;
}

}  // namespace

Service::Service(Backend* backend, EventHub* hub, Addresses addresses, const Limits& limits,
                 std::function<void()> on_left, std::function<void()> on_earlier)
    : context_(std::make_shared<Context>(backend, hub, std::move(addresses), limits)),
      on_earlier_(on_earlier),
      version_(backend->version()) {
  context_->on_left = std::move(on_left);
  context_->timers.set_on_earlier(std::move(on_earlier));
  hub->Watch(this);
}

Service::~Service() { context_->hub->Unwatch(this); }

void Service::set_on_restart(RestartProgram on_restart) {
  context_->on_restart = std::move(on_restart);
}

void Service::set_on_reload(ReloadFiles on_reload) { context_->on_reload = std::move(on_reload); }

void Service::set_access(HttpAccess access) { context_->access = std::move(access); }

void Service::HandleRequest(std::shared_ptr<Exchange> exchange) {
  if (context_->stopping) {
    exchange->Answer(MakeError("unavailable", "the agent is stopping"));
    return;
  }
  const Request& request = exchange->request();
  absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
  if (!target.ok()) {
    exchange->Answer(MakeError(target.status()));
    return;
  }
  exchange->Warn(context_->backend->warning());
  Call call{exchange, *std::move(target), ""};
  std::string allow;
  const Route* route = FindRoute(request, &call, &allow);
  if (route == nullptr) {
    exchange->Answer(NoRoute(request, allow));
    return;
  }
  if (std::optional<Reply> refusal = CheckPermission(request, route->right, context_->access)) {
    exchange->Answer(*std::move(refusal));
    return;
  }
  for (const auto& [name, value] : call.target.query) {
    if (Knows(route->parameters, name)) continue;
    const std::string hint = route->parameters.empty()
                                 ? "this request takes no parameters"
                                 : absl::StrCat("known parameters: ", ToAbsl(route->parameters));
    exchange->Answer(MakeError("bad_request",
                               absl::StrCat("unknown parameter '", name.substr(0, 80), "'"), hint));
    return;
  }
  context_->slices.Add(std::move(exchange), [this, route, call = std::move(call)] {
    route->handler(context_, call);
    return true;
  });
}

void Service::OnEvent(TimePoint now, const core::Event& event) {
  if (event.version > version_) {
    version_ = event.version;
    lists_changed_ = true;
    context_->changed = now;
  }
  if (event.type == core::EventType::kLeaveDone) {
    context_->leave.outcome = {event.asked, event.value};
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
  if (change != nullptr) context_->candidates.Note(context_->backend->now(), *change);
  lists_changed_ = true;
  on_earlier_();
}

void Service::TellHolders(const std::string& notice) {
  context_->holds.SetNotice(notice.empty() ? "" : DumpJson(ToJson(HostNotice{notice})) + "\n");
}

TimePoint Service::NextDeadline() const {
  return lists_changed_ || leave_done_ ? TimePoint() : context_->timers.next();
}

void Service::Run(TimePoint now) {
  if (std::exchange(lists_changed_, false)) WakeReads();
  if (std::exchange(leave_done_, false)) FinishLeave(context_);
  context_->timers.Run(now);
  KeepBeating();
}

void Service::WakeReads() {
  const Backend& backend = *context_->backend;
  context_->waiters.Wake(backend.version(), Subject::kMembers);
  // A warning is news, even if the services are the same.
  const bool is_doubtful = !backend.warning().empty();
  context_->waiters.Wake(is_doubtful ? UINT64_MAX : ServicesVersion(backend), Subject::kServices);
}

// While there are streams or blocking reads, a timer sends heartbeats and drops reads of
// disconnected clients. Otherwise there is no timer, so an idle agent sleeps.
void Service::KeepBeating() {
  if (beating_ || context_->stopping) return;
  const bool is_idle = context_->streams.size() == 0 && context_->holds.size() == 0;
  if (is_idle && context_->waiters.size() == 0) return;
  beating_ = true;
  context_->timers.Set(context_->backend->now() + context_->limits.heartbeat, [this] { Beat(); });
}

void Service::Beat() {
  beating_ = false;
  context_->streams.Beat();
  context_->holds.Beat();
  context_->waiters.DropVanished();
  WakeReads();  // services that expire are no event
  KeepBeating();
}

void Service::After(Duration delay, std::function<void()> action) {
  context_->timers.Set(context_->backend->now() + delay, std::move(action));
}

void Service::Stop() {
  context_->stopping = true;
  context_->hub->Unwatch(this);
  context_->timers.set_on_earlier(nullptr);
  context_->streams.Close();
  context_->waiters.Clear();
  context_->slices.Clear();
}

}  // namespace muster::api
