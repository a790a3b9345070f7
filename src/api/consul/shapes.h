#pragma once

#include <string>
#include <vector>

#include "src/api/consul/node.h"

// The JSON objects of Consul 1.7.3. Each function returns the text of one value.

namespace muster::api::consul {

struct Check {
  const char* status() const { return is_critical ? "critical" : "passing"; }

  std::string id;
  std::string name;
  bool is_critical = false;
  const Instance* instance = nullptr;  // null: a check of the node
  std::string output = {};
  std::string notes = {};
  const char* type = "";
};

inline constexpr char kSerfCheck[] = "serfHealth";

// The checks of a node and of all its instances, or of `only` one, in Consul's order.
std::vector<Check> ChecksOf(const Node& node, const Instance* only = nullptr);

std::string StringJson(const std::string& text);
std::string StringsJson(const std::vector<std::string>& texts);
std::string CheckJson(const Node& node, const Check& check);
std::string NodeJson(const Node& node, const std::string& datacenter);
std::string MemberJson(const Node& node, const std::string& datacenter);
std::string SelfJson(const Node& node, const std::string& datacenter);

// The forms of an instance in catalog/node, the agent's routes, catalog/service and health/service.
std::string ServiceJson(const Instance& instance);
std::string AgentServiceJson(const Instance& instance, bool with_hash);
std::string CatalogEntryJson(const Node& node, const Instance& instance,
                             const std::string& datacenter);
std::string HealthEntryJson(const Node& node, const Instance& instance,
                            const std::string& datacenter);

// Appends an item to a comma-separated list.
void AppendItem(const std::string& item, std::string* list);

}  // namespace muster::api::consul
