#include "src/api/consul/query.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/api/http/request_target.h"
#include "src/api/http/rights.h"

namespace muster::api::consul {
namespace {

constexpr Duration kDefaultWait = Duration::Seconds(300);
constexpr size_t kQuotedDatacenterBytesMax = 31;  // shorter than Consul's tokens
constexpr size_t kRouteSegments = 3;              // v1, the family and the name

// Ignoring one of these would return the wrong instances, or make the client poll without a pause.
struct UnsupportedParameter {
  std::string_view name;
  std::string_view harmless_value;
  const char* alternative;
};

constexpr char kOneCluster[] = "run a separate cluster, and query one of its agents";
constexpr UnsupportedParameter kUnsupportedParameters[] = {
    {"filter", "", "select instances with 'tag', 'node-meta' and 'passing'"},
    {"ns", "default", kOneCluster},
    {"partition", "default", kOneCluster},
    {"peer", "", kOneCluster},
    {"sameness-group", "", kOneCluster},
    {"hash", "", "use a blocking query of /v1/catalog/node/NAME with 'index'"},
};

Rejection Invalid(std::string text, int status = 400) {
  return {Rejection::Kind::kInvalid, status, std::move(text)};
}

Rejection InvalidValue(const std::string& what, const std::string& value, const char* remedy) {
  return Invalid(absl::StrCat("Invalid ", what, " '", Redacted(value), "'; ", remedy));
}

// As in Consul, an empty value counts as a missing one.
const std::string* FindValue(const RequestTarget& target, std::string_view key) {
  const std::string* const value = target.Find(key);
  return value == nullptr || value->empty() ? nullptr : value;
}

// As in Consul, ?token= takes precedence over X-Consul-Token, and that over Authorization.
std::optional<Rejection> CheckAccess(const Request& request, const RequestTarget& target,
                                     const HttpAccess& access) {
  const std::string* const parameter = FindValue(target, "token");
  const std::string& token = parameter != nullptr ? *parameter : request.consul_token;
  std::optional<Request> with_token;
  if (access.tokens.empty()) {
    // Like Consul without ACLs, treat a client that sends credentials as one that does not.
    if (!request.authorization.empty()) with_token.emplace(request).authorization.clear();
  } else if (!token.empty()) {
    with_token.emplace(request).authorization = "Bearer " + token;
  }
  const std::optional<Reply> denial =
      CheckPermission(with_token ? *with_token : request, Right::kRead, access);
  if (!denial) return std::nullopt;
  return Rejection{Rejection::Kind::kDenied, denial->status,
                   std::string(WithPlainError(*denial).body)};
}

std::optional<Rejection> ReadRoute(const std::string& method, const std::vector<std::string>& path,
                                   Selection* selection) {
  const bool is_read =
      (method == "GET" || method == "HEAD") && path.size() >= kRouteSegments && path[0] == "v1";
  const Route* const route = is_read ? FindRoute(path[1], path[2]) : nullptr;
  if (route == nullptr || (route->subject == nullptr && path.size() > kRouteSegments)) {
    return UnsupportedRoute(method, path);
  }
  selection->route = route;
  selection->subject = absl::StrJoin(path.begin() + kRouteSegments, path.end(), "/");
  if (route->subject == nullptr || !selection->subject.empty()) return std::nullopt;
  return Invalid(
      absl::StrCat("Missing ", route->subject, "; append it to /v1/", path[1], "/", path[2], "/"));
}

std::optional<Rejection> ReadParameter(const std::string& key, const std::string& value,
                                       const Context& context, Selection* selection) {
  const Backend& backend = context.backend;
  if (key == "passing" || key == "wan") {
    bool& flag = key == "wan" ? selection->is_wan : selection->only_passing;
    flag = true;
    if (value.empty() || absl::SimpleAtob(value, &flag)) return std::nullopt;
    return InvalidValue("value for ?" + key, value, "use true or false");
  }
  if (value.empty()) return std::nullopt;
  if (key == "tag") selection->tags.push_back(value);
  if (key == "node-meta") {
    const wire::Tags::value_type pair = absl::StrSplit(value, absl::MaxSplits(':', 1));
    selection->node_meta.push_back(pair);
  }
  if (key == "near") {
    if (value != "_agent" && !absl::EqualsIgnoreCase(value, backend.NameOf(backend.self()))) {
      return Unsupported(400, "the parameter 'near' for another node",
                         "use near=_agent, which lists this host first, and then its zone");
    }
    selection->is_near = true;
  }
  if (key == "dc" && value != selection->datacenter && selection->route->family != "agent") {
    const bool is_token = context.access.tokens.RightOf(value) != Right::kNone;
    return Invalid(absl::StrCat("No path to datacenter '",
                                Redacted(value, is_token ? 0 : kQuotedDatacenterBytesMax),
                                "'; this agent serves only '", selection->datacenter,
                                "', so change the client or the 'consul-datacenter' setting"),
                   500);
  }
  for (const UnsupportedParameter& each : kUnsupportedParameters) {
    if (key != each.name || value == each.harmless_value) continue;
    return Unsupported(400, absl::StrCat("the parameter '", key, "'"), each.alternative);
  }
  return std::nullopt;
}

std::optional<Rejection> ReadWait(const RequestTarget& target, Duration wait_max,
                                  CatalogQuery* query) {
  Wait wait;
  const std::string* const index = FindValue(target, "index");
  if (index != nullptr && !absl::SimpleAtoi(*index, &wait.index)) {
    return InvalidValue("index", *index, "send the X-Consul-Index of the last response");
  }
  const std::string* const time = FindValue(target, "wait");
  if (time != nullptr && *time != "0" && !ParseDuration(*time, &wait.longest)) {
    return InvalidValue("wait time", *time, "write a number and a unit, for example 30s");
  }
  wait.longest = std::min(wait.longest == Duration::Zero() ? kDefaultWait : wait.longest, wait_max);
  if (wait.index != 0 && query->selection.route->reads_catalog()) query->wait = wait;
  return std::nullopt;
}

}  // namespace

std::variant<CatalogQuery, Rejection> ParseQuery(const Request& request, const Context& context,
                                                 const std::string& datacenter) {
  const absl::StatusOr<RequestTarget> target = RequestTarget::Parse(request.target);
  // The parser's own error quotes the URL, which can contain a token.
  if (!target.ok()) {
    return Invalid(absl::StrCat("Invalid URL; encode a literal % as %25, and send at most ",
                                RequestTarget::kParametersMax, " parameters"));
  }
  CatalogQuery query;
  query.selection.datacenter = datacenter;
  std::optional<Rejection> rejection = CheckAccess(request, *target, context.access);
  if (!rejection) rejection = ReadRoute(request.method, target->path, &query.selection);
  for (const auto& [key, value] : target->query) {
    if (!rejection) rejection = ReadParameter(key, value, context, &query.selection);
  }
  if (!rejection) rejection = ReadWait(*target, context.limits.wait_max, &query);
  if (rejection) return *std::move(rejection);
  return query;
}

}  // namespace muster::api::consul
