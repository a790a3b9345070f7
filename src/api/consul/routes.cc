#include "src/api/consul/routes.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/api/consul/shapes.h"
#include "src/base/strings.h"

namespace muster::api::consul {
namespace {

constexpr char kAnyState[] = "any";

bool HasName(const Instance& instance, const Selection& selection) {
  return absl::EqualsIgnoreCase(instance.service->name, selection.subject);
}

bool HasNameAndTags(const Instance& instance, const Selection& selection) {
  if (!HasName(instance, selection)) return false;
  const std::vector<std::string> tags = instance.Tags();
  return std::ranges::all_of(selection.tags, [&tags](const std::string& wanted) {
    return std::ranges::any_of(
        tags, [&wanted](const std::string& tag) { return absl::EqualsIgnoreCase(tag, wanted); });
  });
}

std::string Field(const std::string& key, const std::string& json) {
  return absl::StrCat(StringJson(key), ":", json);
}

std::string WriteChecksIf(const Node& node, const auto& is_selected) {
  std::string items;
  for (const Check& check : ChecksOf(node)) {
    if (is_selected(check)) AppendItem(CheckJson(node, check), &items);
  }
  return items;
}

std::string HealthService(const Node& node, const Selection& selection) {
  std::string items;
  for (const Instance& each : node.instances()) {
    if (!HasNameAndTags(each, selection) || (selection.only_passing && !node.Passes(each)))
      continue;
    AppendItem(HealthEntryJson(node, each, selection.datacenter), &items);
  }
  return items;
}

std::string HealthChecks(const Node& node, const Selection& selection) {
  return WriteChecksIf(node, [&selection](const Check& check) {
    return check.instance != nullptr && HasName(*check.instance, selection);
  });
}

std::string HealthNode(const Node& node, const Selection&) {
  return WriteChecksIf(node, [](const Check&) { return true; });
}

std::string HealthState(const Node& node, const Selection& selection) {
  return WriteChecksIf(node, [&state = selection.subject](const Check& check) {
    return state == kAnyState || absl::EqualsIgnoreCase(state, check.status());
  });
}

std::string CatalogDatacenters(const Node&, const Selection& selection) {
  return StringJson(selection.datacenter);
}

std::string CatalogNodes(const Node& node, const Selection& selection) {
  return NodeJson(node, selection.datacenter);
}

std::string CatalogNode(const Node& node, const Selection& selection) {
  std::string items;
  for (const Instance& each : node.instances())
    AppendItem(Field(each.id, ServiceJson(each)), &items);
  return absl::StrCat(R"({"Node":)", NodeJson(node, selection.datacenter), R"(,"Services":{)",
                      items, "}}");
}

std::string CatalogService(const Node& node, const Selection& selection) {
  std::string items;
  for (const Instance& each : node.instances()) {
    if (!HasNameAndTags(each, selection)) continue;
    AppendItem(CatalogEntryJson(node, each, selection.datacenter), &items);
  }
  return items;
}

std::string AgentSelf(const Node& node, const Selection& selection) {
  return SelfJson(node, selection.datacenter);
}

// Like a Consul agent that is not a server, this one has no WAN members.
std::string AgentMembers(const Node& node, const Selection& selection) {
  return selection.is_wan ? "" : MemberJson(node, selection.datacenter);
}

std::string AgentServices(const Node& node, const Selection&) {
  std::string items;
  for (const Instance& each : node.instances()) {
    AppendItem(Field(each.id, AgentServiceJson(each, /*with_hash=*/false)), &items);
  }
  return items;
}

std::string AgentService(const Node& node, const Selection& selection) {
  const auto found = std::ranges::find(node.instances(), selection.subject, &Instance::id);
  return found == node.instances().end() ? "" : AgentServiceJson(*found, /*with_hash=*/true);
}

std::string AgentChecks(const Node& node, const Selection&) {
  std::string items;
  for (const Check& check : ChecksOf(node)) {
    if (check.id != kSerfCheck) AppendItem(Field(check.id, CheckJson(node, check)), &items);
  }
  return items;
}

// Clients take a missing leader for an outage, so each agent names itself.
std::string StatusLeader(const Node& node, const Selection&) {
  return StringJson(node.attributes().address.ToString());
}

constexpr Route kRoutes[] = {
    {"health", "service", "service name", Scope::kNodesWithService, Form::kArray, HealthService},
    {"health", "checks", "service name", Scope::kNodesWithService, Form::kArray, HealthChecks},
    {"health", "node", "node name", Scope::kNamedNode, Form::kArray, HealthNode},
    {"health", "state", "check state", Scope::kAllNodes, Form::kArray, HealthState},
    {"catalog", "datacenters", nullptr, Scope::kSelf, Form::kArray, CatalogDatacenters},
    {"catalog", "nodes", nullptr, Scope::kAllNodes, Form::kArray, CatalogNodes},
    {"catalog", "node", "node name", Scope::kNamedNode, Form::kValueOrNull, CatalogNode},
    {"catalog", "services", nullptr, Scope::kAllNodes, Form::kTagsByService, nullptr},
    {"catalog", "service", "service name", Scope::kNodesWithService, Form::kArray, CatalogService},
    {"agent", "self", nullptr, Scope::kSelf, Form::kValueOrNull, AgentSelf},
    {"agent", "members", nullptr, Scope::kMembers, Form::kArray, AgentMembers},
    {"agent", "services", nullptr, Scope::kSelf, Form::kObject, AgentServices},
    {"agent", "service", "service ID", Scope::kSelf, Form::kServiceOr404, AgentService},
    {"agent", "checks", nullptr, Scope::kSelf, Form::kObject, AgentChecks},
    {"status", "leader", nullptr, Scope::kSelf, Form::kValueOrNull, StatusLeader},
    {"status", "peers", nullptr, Scope::kSelf, Form::kArray, StatusLeader},
};

}  // namespace

std::string Selection::CacheKey() const {
  std::string key = absl::StrCat("consul/", ToAbsl(route->family), "/", ToAbsl(route->name), "/",
                                 only_passing, is_near, is_wan, subject);
  // No part of a request contains a zero byte.
  const absl::string_view separator("\0", 1);
  for (const std::string& tag : tags) absl::StrAppend(&key, separator, "t", tag);
  for (const auto& [name, value] : node_meta)
    absl::StrAppend(&key, separator, "m", name, ":", value);
  return key;
}

bool Selection::Includes(const Node& node) const {
  if (route->scope != Scope::kAllNodes && route->scope != Scope::kNodesWithService) return true;
  return std::ranges::all_of(node_meta, [&node](const auto& wanted) {
    return std::ranges::count(node.attributes().tags, wanted) > 0;
  });
}

bool Selection::WatchesAllInstances() const {
  return route->form == Form::kTagsByService ||
         (route->write == HealthState && subject == kAnyState);
}

const Route* FindRoute(std::string_view family, std::string_view name) {
  for (const Route& route : kRoutes) {
    if (route.family == family && route.name == name) return &route;
  }
  return nullptr;
}

}  // namespace muster::api::consul
