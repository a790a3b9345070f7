#include "src/api/consul/api.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/api/consul/catalog.h"
#include "src/api/consul/query.h"
#include "src/api/consul/response.h"
#include "src/member/standing/state.h"

namespace muster::api::consul {
namespace {

// The values of the metric's label. Those of rejections are in the order of Rejection::Kind.
constexpr char kAcceptedLabel[] = "accepted";
constexpr const char* kRejectedLabels[] = {"unsupported", "invalid", "denied"};

// Consul lists its servers as the service "consul". An empty list would look like their outage.
bool AsksForServers(const Selection& selection, const Backend& backend) {
  const auto is_consul = [](const std::string& name) {
    return absl::EqualsIgnoreCase(name, "consul");
  };
  if (selection.route->scope != Scope::kNodesWithService || !is_consul(selection.subject))
    return false;
  for (const auto& [name, counts] : backend.services()->counts()) {
    if (is_consul(name)) return false;
  }
  return IsWhole(backend.facts(), standing::List::kServices);
}

Needs NeedsOf(const Route& route) {
  if (route.scope == Scope::kSelf) return {};
  return {route.reads_catalog() ? standing::List::kServices : standing::List::kMembers};
}

}  // namespace

Api::Api(Context* context, std::string datacenter)
    : context_(*context), datacenter_(std::move(datacenter)) {
  context_.consul_requests[kAcceptedLabel] = 0;
  for (const char* const label : kRejectedLabels) context_.consul_requests[label] = 0;
}

void Api::HandleRequest(std::shared_ptr<Exchange> exchange) {
  if (context_.stopping) return exchange->Answer(MakePlainError(503, "the agent is stopping"));
  auto parsed = ParseQuery(exchange->request(), context_, datacenter_);
  if (const auto* const rejection = std::get_if<Rejection>(&parsed)) {
    return exchange->Answer(Reject(*rejection));
  }
  CatalogQuery& query = std::get<CatalogQuery>(parsed);
  const auto call = std::make_shared<Call>(context_, std::move(exchange), RequestTarget(), "",
                                           NeedsOf(*query.selection.route));
  call->QueueRead([this, own = call.get(), query = std::move(query)] { return Read(*own, query); });
}

Outcome Api::Read(Call& call, const CatalogQuery& query) {
  if (AsksForServers(query.selection, context_.backend)) {
    return Reject(Unsupported(501, "the service 'consul'",
                              "Muster has no servers, and /v1/catalog/nodes lists all agents"));
  }
  ++context_.consul_requests[kAcceptedLabel];
  const auto topic = context_.topics.Find(query.selection.CacheKey(), Subject::kCatalog, [&] {
    std::shared_ptr<Catalog> catalog = catalog_.lock();
    if (catalog == nullptr) catalog_ = catalog = std::make_shared<Catalog>(&context_.backend);
    return MakeEditor(std::move(catalog), query.selection);
  });
  return call.Read(topic, may_block_ ? query.wait : Wait());
}

Reply Api::Reject(const Rejection& rejection) {
  ++context_.consul_requests[kRejectedLabels[static_cast<size_t>(rejection.kind)]];
  rejections_.Add(context_.backend.now(), rejection.text);
  return MakePlainError(rejection.status, rejection.text);
}

bool Api::WouldHold(const Request& request) const {
  return request.method == "GET" && IsOnItsWay(context_.backend.facts(), standing::List::kServices);
}

void Api::PollChanges() {
  if (catalog_.expired()) return;
  const uint64_t version = CatalogVersion(context_.backend);
  if (std::exchange(polled_version_, version) != version) context_.hub.NoteServicesChanged();
}

void Api::StopBlocking() {
  may_block_ = false;
  context_.topics.EndWaits(Subject::kCatalog);
}

// Any client can cause a rejection, so it is only a warning, and does not fail `muster doctor`.
std::vector<model::Finding> Api::Examine(const Address& address) const {
  constexpr char kRow[] = "consul";
  const Backend& backend = context_.backend;
  std::vector<model::Finding> rows;
  for (const std::string& sentence : rejections_.Describe(backend.now())) {
    rows.push_back({kRow, "warning: " + sentence});
  }
  if (constexpr auto kList = standing::List::kServices; !IsWhole(backend.facts(), kList)) {
    rows.push_back(
        {kRow, "warning: the Consul catalog responds with status 503: " + backend.warning(kList)});
  }
  if (!rows.empty()) return rows;
  const Duration examined = std::min(backend.now() - started_, RecentRejections::kRememberFor);
  return {
      {kRow, absl::StrCat(
                 "the Consul catalog at ", address.ToString(),
                 " has rejected no requests as unsupported, invalid or unauthorized in the last ",
                 FormatDuration(examined))}};
}

}  // namespace muster::api::consul
