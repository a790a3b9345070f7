#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "src/api/consul/node.h"
#include "src/wire/message.h"

namespace muster::api::consul {

struct Route;

// Everything in a request that determines the body of its response.
struct Selection {
  std::string CacheKey() const;
  bool Includes(const Node& node) const;
  // Whether clients use this request to detect a change of any instance, such as a new port.
  bool WatchesAllInstances() const;

  const Route* route = nullptr;
  std::string subject;  // the rest of the path, such as a service name
  std::string datacenter;
  std::vector<std::string> tags;
  wire::Tags node_meta;
  bool only_passing = false;
  bool is_near = false;
  bool is_wan = false;
};

// The nodes from which a response is made.
enum class Scope : uint8_t { kSelf, kMembers, kAllNodes, kNamedNode, kNodesWithService };

// How a response encloses its items.
enum class Form : uint8_t {
  kArray,
  kObject,
  kValueOrNull,
  kServiceOr404,
  kTagsByService,  // an object that merges the instances of all nodes; the route has no `write`
};

struct Route {
  // Whether it needs the services of other members. As in Consul, only these routes can block.
  bool reads_catalog() const { return scope != Scope::kSelf && scope != Scope::kMembers; }

  std::string_view family;
  std::string_view name;
  const char* subject;  // what the rest of the path is; null: there is none
  Scope scope;
  Form form;
  // Returns the comma-separated items that one node contributes.
  std::string (*write)(const Node& node, const Selection& selection);
};

// Finds /v1/FAMILY/NAME. Returns null if the catalog does not serve it.
const Route* FindRoute(std::string_view family, std::string_view name);

}  // namespace muster::api::consul
