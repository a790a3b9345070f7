#include "src/api/routes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "src/api/context/api_context.h"
#include "src/api/findings/handlers.h"
#include "src/api/handlers.h"
#include "src/api/schema/schema.h"
#include "src/api/services/handlers.h"
#include "src/base/address.h"
#include "src/base/strings.h"

namespace muster::api {
namespace {

constexpr Route kRoutes[] = {
    {"GET", "/v1", Right::kRead, "", ListRoutes, "lists all requests"},
    {"GET", "/v1/members", Right::kRead, "status tag name limit cursor wait index", ListMembers,
     "lists the members"},
    {"GET", "/v1/members/{name}", Right::kRead, "wait index", ShowMember, "shows one member"},
    {"DELETE", "/v1/members/{name}", Right::kOperate, "prune evict", DoForceLeave,
     "marks the failed members with this name or pattern as left"},
    {"GET", "/v1/members/{name}/why", Right::kRead, "", ExplainMember,
     "says why a member failed, and who could not reach it"},
    {"POST", "/v1/members/{name}/ping", Right::kOperate, "", DoPing, "probes a member"},
    {"GET", "/v1/status", Right::kRead, "wait index", ShowStatus,
     "shows this agent and how it sees the cluster"},
    {"PUT", "/v1/self/tags", Right::kOperate, "", DoSetTags, "sets the tags of this member"},
    {"PUT", "/v1/self/away", Right::kOperate, "", DoSetAway,
     "begins or ends a planned absence of this member"},
    {"POST", "/v1/join", Right::kOperate, "", DoJoin, "joins through more peers"},
    {"POST", "/v1/leave", Right::kOperate, "", DoLeave, "leaves the cluster, and stops the agent"},
    {"POST", "/v1/reload", Right::kOperate, "", DoReload,
     "reads keys, tokens, certificate, tags and log level again"},
    {"POST", "/v1/restart", Right::kOperate, "", DoRestart,
     "switches the agent to the installed program"},
    {"POST", "/v1/reachability", Right::kOperate, "timeout", CheckReachability,
     "probes all members that are up, and names those that do not answer"},
    {"POST", "/v1/doctor", Right::kUse, "", ExamineHost,
     "checks this host: network, clock, disk, datastore, versions"},
    {"GET", "/v1/presence", Right::kRead, "", ListPresence, "lists the rows of the datastore"},
    {"DELETE", "/v1/presence/{name}", Right::kOperate, "", PurgePresence,
     "removes a host's rows from the datastore"},
    {"GET", "/v1/events", Right::kRead, "type name since cursor from_start", StreamEvents,
     "streams events as they happen"},
    {"GET", "/v1/history", Right::kRead, "since until name type limit", ShowHistory,
     "lists what happened in the last week"},
    {"POST", "/v1/user-events", Right::kUse, "", SendUserEvent, "sends an event to all members"},
    {"GET", "/v1/retained", Right::kRead, "name", ListRetained, "lists the retained events"},
    {"PUT", "/v1/cursors/{name}", Right::kUse, "", SetCursor,
     "confirms events, so that a reader goes on after them"},
    {"GET", "/v1/services", Right::kRead, "name status tag member wait index", ListServices,
     "lists the services of all members"},
    {"PUT", "/v1/services/{name}", Right::kUse, "hold update notices", PutService,
     "registers a program of this host, or changes its status or tags"},
    {"DELETE", "/v1/services/{name}", Right::kUse, "", RemoveService,
     "removes a program of this host"},
    {"GET", "/v1/sd/prometheus", Right::kRead, "service tag", ListPrometheusTargets,
     "lists services for Prometheus to watch"},
    {"GET", "/v1/owner/{name}", Right::kRead, "service tag", FindOwner,
     "names the member, or the service, that owns a key"},
    {"GET", "/v1/keys", Right::kRead, "", ListKeys, "lists the keys of all members, by id"},
    {"POST", "/v1/keys", Right::kOperate, "", ChangeKeys, "changes the keys of all members"},
    {"GET", "/v1/health/live", Right::kNone, "", ShowLive, "answers while the agent runs"},
    {"GET", "/v1/health/ready", Right::kNone, "", ShowReady,
     "says whether this host has joined and sees enough members"},
    {"GET", "/metrics", Right::kRead, "", ShowMetrics, "shows metrics for Prometheus"},
    {"GET", "/", Right::kNone, "at span by", ShowPage, "shows the cluster in a browser"},
    {"GET", "/page/{name}", Right::kNone, "", ShowPage, "returns a file of that page"},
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

void ListRoutes(const std::shared_ptr<Context>&, const Call& call) {
  RoutesAnswer answer;
  for (const Route& route : Routes()) {
    RouteAnswer& row = answer.routes.emplace_back();
    row.method = route.method;
    row.path = route.pattern;
    row.parameters = absl::StrSplit(ToAbsl(route.parameters), ' ', absl::SkipEmpty());
    row.right = RightName(route.right);
    row.summary = route.summary;
  }
  call.exchange->Answer(MakeReply(ToJson(std::move(answer))));
}

namespace {

std::string Quoted(Right right) { return absl::StrCat("'", ToAbsl(RightName(right)), "'"); }

// True if a browser sends this for a page of another site.
bool IsForForeignPage(const Request& request) {
  if (request.fetch_site == "cross-site") return true;
  if (request.origin.empty()) return false;
  const size_t scheme_end = request.origin.find("://");
  return scheme_end == std::string::npos ||
         !absl::EqualsIgnoreCase(request.origin.substr(scheme_end + 3), request.host);
}

// The right of the token that was sent, or an error. kNone: there is none.
absl::StatusOr<Right> RightOfToken(const Request& request, const Tokens& tokens) {
  absl::string_view token = request.authorization;
  if (token.empty()) return Right::kNone;
  constexpr absl::string_view kScheme = "Bearer ";
  if (!absl::StartsWithIgnoreCase(token, kScheme)) {
    return absl::PermissionDeniedError("the Authorization header must be 'Bearer TOKEN'");
  }
  token.remove_prefix(kScheme.size());
  const Right right = tokens.RightOf(ToStd(token));
  if (right != Right::kNone) return right;
  return absl::PermissionDeniedError("the agent does not know this token");
}

bool ReadsFreely(Caller caller, FreeReads free_reads) {
  if (free_reads == FreeReads::kHost) return caller == Caller::kLoopback;
  return free_reads == FreeReads::kAnyone;
}

Reply Lacks(Right needed, std::string_view has, std::string_view hint) {
  return MakeError("forbidden",
                   absl::StrCat("this needs the right ", Quoted(needed), "; ", ToAbsl(has)), hint);
}

Reply ForeignPage() {
  return MakeError("forbidden", "web pages of other sites may not use this API",
                   "open the page from the agent itself");
}

Reply ForeignHost(const Request& request) {
  return MakeError("forbidden",
                   absl::StrCat("the Host header must be an IP address or localhost, not '",
                                request.host.substr(0, 200), "'"),
                   "use an IP address or localhost in the URL");
}

// Programs may send any name without a dot as the host. A browser can get here through `ssh -L`, so
// the name of a web site is refused.
std::optional<Reply> CheckUser(const Request& request, Right needed) {
  if (needed == Right::kNone) return std::nullopt;
  if (IsForForeignPage(request)) return ForeignPage();
  if (absl::StrContains(request.host, '.') && !IsTrustedHost(request.host)) {
    return ForeignHost(request);
  }
  if (request.caller == Caller::kReader && !Includes(Right::kRead, needed)) {
    return Lacks(needed, "this socket only reads", "run a muster command on the agent's host");
  }
  if (request.caller == Caller::kOwner || Includes(Right::kUse, needed)) return std::nullopt;
  return Lacks(needed, "only the agent's user and root have it",
               "run this with sudo, or as the agent's user");
}

}  // namespace

bool IsTrustedHost(std::string_view host) {
  constexpr std::string_view kLocal = "localhost";
  if (host.empty() || host == kLocal) return true;
  if (!host.starts_with("localhost:")) return Address::Parse(host, 80).ok();
  // Only a port may follow: in "localhost:80@evil.com", the host is evil.com.
  return Address::Parse(absl::StrCat("127.0.0.1", ToAbsl(host.substr(kLocal.size())))).ok();
}

std::optional<Reply> CheckPermission(const Request& request, Right needed,
                                     const HttpAccess& access) {
  const bool is_tcp = request.caller == Caller::kLoopback || request.caller == Caller::kRemote;
  if (!is_tcp) return CheckUser(request, needed);
  const absl::StatusOr<Right> sent = RightOfToken(request, access.tokens);
  // A foreign page has no token, and with TLS the certificate proves the name.
  const bool is_safe = request.is_encrypted || (sent.ok() && *sent != Right::kNone);
  if (!is_safe && !IsTrustedHost(request.host)) return ForeignHost(request);
  if (needed == Right::kNone) return std::nullopt;
  if (IsForForeignPage(request)) return ForeignPage();
  if (!sent.ok()) {
    return MakeError("forbidden", ToStd(sent.status().message()),
                     "check the token, and the agent's file of --http-tokens");
  }
  const Right free = ReadsFreely(request.caller, access.free_reads) ? Right::kRead : Right::kNone;
  if (Includes(std::min(*sent, free), needed)) return std::nullopt;
  if (*sent != Right::kNone) {
    return Lacks(needed, absl::StrCat("this token has only ", Quoted(*sent)),
                 "use a token with this right");
  }
  return access.tokens.empty()
             ? Lacks(needed, "over TCP, that takes a token, and the agent has none",
                     "use the agent's unix socket, or give the agent --http-tokens FILE")
             : Lacks(needed, "over TCP, that takes a token", "send one, with --token-file FILE");
}

}  // namespace muster::api
