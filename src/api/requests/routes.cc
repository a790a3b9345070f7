#include "src/api/requests/routes.h"

#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_split.h"
#include "src/api/openapi/description.h"
#include "src/api/schema/schema.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

Outcome ListRoutes(Context&, Call&) {
  RoutesAnswer answer;
  for (const Route& route : Routes()) {
    RouteAnswer& row = answer.routes.emplace_back();
    row.method = route.method;
    row.path = route.pattern;
    row.parameters = absl::StrSplit(ToAbsl(route.parameters), ' ', absl::SkipEmpty());
    row.right = RightName(route.right);
    row.summary = route.summary;
  }
  return MakeReply(std::move(answer));
}

// The answer points into the constant, so a slow client holds no copy of it.
Outcome DescribeRoutes(Context&, Call&) {
  return Reply{.body = absl::MakeCordFromExternal(ToAbsl(OpenApiDescription()), [] {})};
}

constexpr Route kRoutes[] = {
    {"GET", "/v1", Right::kRead, "", ListRoutes, "lists all routes"},
    {"GET", "/v1/members", Right::kRead, "status tag name limit cursor wait index negation",
     ListMembers, "lists the members"},
    {"GET", "/v1/members/{name}", Right::kRead, "wait index", ShowMember, "shows one member"},
    {"DELETE", "/v1/members/{name}", Right::kOperate, "prune evict", DoForceLeave,
     "marks failed members that match a name or pattern as left"},
    {"GET", "/v1/members/{name}/why", Right::kRead, "", ExplainMember,
     "explains why a member failed, and which members could not reach it"},
    {"POST", "/v1/members/{name}/ping", Right::kOperate, "", DoPing, "probes a member"},
    {"GET", "/v1/status", Right::kRead, "wait index", ShowStatus,
     "shows the status of this agent and its view of the cluster"},
    {"GET", "/v1/status/all", Right::kRead, "timeout", ShowClusterStatus,
     "collects the status of all members"},
    {"PUT", "/v1/self/tags", Right::kOperate, "", DoSetTags, "sets the tags of this member"},
    {"PUT", "/v1/self/away", Right::kOperate, "", DoSetAway,
     "begins or ends planned downtime of this member"},
    {"POST", "/v1/join", Right::kOperate, "", DoJoin, "joins a cluster through the given peers"},
    {"POST", "/v1/leave", Right::kOperate, "", DoLeave,
     "leaves the cluster gracefully and stops the agent"},
    {"POST", "/v1/reload", Right::kOperate, "", DoReload,
     "reloads keys, tokens, certificate, services, handlers, tags and log level"},
    {"POST", "/v1/restart", Right::kOperate, "restore cluster_data", DoRestart,
     "restarts the agent with the installed binary"},
    {"POST", "/v1/reachability", Right::kOperate, "timeout", CheckReachability,
     "probes all live members, and lists those that do not respond directly"},
    {"POST", "/v1/doctor", Right::kUse, "", ExamineHost,
     "checks this host's network, clock, disk, datastore and versions"},
    {"GET", "/v1/presence", Right::kRead, "", ListPresence, "lists the datastore records"},
    {"DELETE", "/v1/presence/{name}", Right::kOperate, "", PurgePresence,
     "removes a host's records from the datastore"},
    {"GET", "/v1/events", Right::kRead, "type name since cursor from_start skip_prefix",
     StreamEvents, "streams events as they happen"},
    {"GET", "/v1/history", Right::kRead, "since until name type limit", ShowHistory,
     "lists the events of the last week"},
    {"GET", "/v1/incidents", Right::kRead, "since until", ListIncidents,
     "lists the incidents of the last week"},
    {"POST", "/v1/user-events", Right::kUse, "", SendUserEvent,
     "sends a user event to all members"},
    {"POST", "/v1/user-events/batch", Right::kUse, "", SendUserEvents,
     "sends a batch of user events, in order"},
    {"GET", "/v1/retained", Right::kRead, "name", ListRetained, "lists the retained events"},
    {"PUT", "/v1/cursors/{name}", Right::kUse, "", SetCursor,
     "acknowledges events, so that a reader resumes after them"},
    {"GET", "/v1/cursors", Right::kRead, "name", ListCursors, "lists the cursors of this agent"},
    {"DELETE", "/v1/cursors/{name}", Right::kUse, "", RemoveCursors,
     "removes unused cursors that match a name or pattern"},
    {"POST", "/v1/queries", Right::kUse, "stream negation", AskMembers,
     "sends a query to members, and returns their responses"},
    {"GET", "/v1/queries", Right::kUse, "name", StreamQueries,
     "streams incoming queries for your application to respond to"},
    {"POST", "/v1/queries/{name}/answer", Right::kUse, "", AnswerQuery, "responds to a query"},
    {"GET", "/v1/services", Right::kRead,
     "name status tag member near near_min usable lost wait index negation", ListServices,
     "lists the service instances of all members"},
    {"PUT", "/v1/services/{name}", Right::kUse, "hold update notices crash overdue", PutService,
     "registers a local service, or changes its status or tags"},
    {"DELETE", "/v1/services/{name}", Right::kUse, "address", RemoveService,
     "deregisters a local service"},
    {"GET", "/v1/services/{name}/why", Right::kRead, "local", ExplainService,
     "explains why the instances of a service are down, with their health checks"},
    {"PUT", "/v1/services/{name}/check", Right::kUse, "address", ReportOwnCheck,
     "describes a health check that the holder of a local service runs itself"},
    {"POST", "/v1/services/{name}/retire", Right::kOperate, "", RetireService,
     "declares that a service is no longer expected to run"},
    {"PUT", "/v1/services/{name}/maintenance", Right::kUse, "address", SetMaintenance,
     "drains a local service for maintenance"},
    {"DELETE", "/v1/services/{name}/maintenance", Right::kUse, "address", SetMaintenance,
     "ends the maintenance of a local service"},
    {"PUT", "/v1/maintenance", Right::kOperate, "", SetMaintenanceOfAll,
     "drains all local services for maintenance"},
    {"DELETE", "/v1/maintenance", Right::kOperate, "", SetMaintenanceOfAll,
     "ends the maintenance of all local services"},
    {"GET", "/v1/sd/prometheus", Right::kRead, "service status tag near near_min negation",
     ListPrometheusTargets, "lists scrape targets for Prometheus service discovery"},
    {"GET", "/v1/owner/{name}", Right::kRead, "service tag near near_min negation", FindOwner,
     "returns the member or service instance that owns a shard key"},
    {"GET", "/v1/owners/{name}", Right::kRead, "count service tag negation", ListOwners,
     "picks several owners for a shard key, by hashing their names"},
    {"GET", "/v1/keys", Right::kRead, "", ListKeys,
     "lists the encryption keys of all members, by id"},
    {"POST", "/v1/keys", Right::kOperate, "", ChangeKeys,
     "changes the encryption keys of all members"},
    {"GET", "/v1/health/live", Right::kNone, "", ShowLive,
     "reports that the agent is running (liveness)"},
    {"GET", "/v1/health/ready", Right::kNone, "", ShowReady,
     "reports whether this host has joined and sees enough members (readiness)"},
    {"GET", "/v1/openapi.json", Right::kRead, "", DescribeRoutes,
     "describes all routes in OpenAPI 3.1"},
    {"GET", "/metrics", Right::kRead, "", ShowMetrics, "returns metrics in Prometheus format"},
    {"GET", "/", Right::kNone, "at span by", ShowPage, "serves the web UI"},
    {"GET", "/page/{name}", Right::kNone, "", ShowPage, "serves a file of the web UI"},
};

}  // namespace

absl::Span<const Route> Routes() { return kRoutes; }

bool MatchesPattern(const RequestTarget& target, std::string_view pattern, std::string* subject) {
  subject->clear();
  for (const std::string& segment : target.path) {
    if (pattern.empty()) return false;
    pattern.remove_prefix(1);  // the slash
    const std::string_view expected = pattern.substr(0, pattern.find('/'));
    pattern.remove_prefix(expected.size());
    if (expected == "{name}") {
      if (segment.empty()) return false;
      *subject = segment;
    } else if (segment != expected) {
      return false;
    }
  }
  return pattern.empty() || pattern == "/";
}

}  // namespace muster::api
