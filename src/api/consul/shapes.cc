#include "src/api/consul/shapes.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "src/base/hash.h"
#include "src/model/json_text.h"
#include "src/wire/attributes.h"

namespace muster::api::consul {
namespace {

// Muster has no Raft log. Constants keep a response unchanged for as long as its content is.
constexpr char kIndexFields[] = R"("CreateIndex":1,"ModifyIndex":1)";
constexpr char kNoProxy[] = R"({"MeshGateway":{},"Expose":{}})";

std::string UuidOf(const Node& node) {
  std::string text = node.id().ToHex();
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, 1, '-');
  return text;
}

const char* FamilyOf(const Address& address) { return address.is_v4() ? "ipv4" : "ipv6"; }

std::string MetaJson(const wire::Tags& tags) {
  std::string fields;
  for (const auto& [key, value] : tags) {
    AppendItem(absl::StrCat(StringJson(key), ":", StringJson(value)), &fields);
  }
  return absl::StrCat("{", fields, "}");
}

std::string NodeFields(const Node& node, const std::string& datacenter, const char* meta_key) {
  const Address& address = node.attributes().address;
  return absl::Substitute(
      R"("ID":"$0","Node":$1,"Address":"$2","Datacenter":$3,)"
      R"("TaggedAddresses":{"lan":"$2","lan_$4":"$2","wan":"$2","wan_$4":"$2"},"$5":$6)",
      UuidOf(node), StringJson(node.name()), address.IpToString(), StringJson(datacenter),
      FamilyOf(address), meta_key, MetaJson(node.attributes().tags));
}

// In catalog/service, each key has the prefix "Service".
std::string ServiceFields(const Instance& instance, const char* prefix = "",
                          const char* name_key = "Service") {
  const ServiceInstance& service = *instance.service;
  wire::Tags meta;
  for (const auto& [key, value] : service.tags) {
    const bool is_meta_key = key.find_first_of("./") == std::string::npos;
    if (is_meta_key && !value.empty()) meta.emplace_back(key, value);
  }
  return absl::Substitute(
      R"("$0ID":$1,"$2":$3,"$0Tags":$4,"$0Address":"$5","$0Port":$6,"$0TaggedAddresses":{)"
      R"("lan_$7":{"Address":"$5","Port":$6},"wan_$7":{"Address":"$5","Port":$6}},)"
      R"("$0Meta":$8,"$0Weights":{"Passing":$9,"Warning":1},"$0EnableTagOverride":false)",
      prefix, StringJson(instance.id), name_key, StringJson(service.name),
      StringsJson(instance.Tags()), instance.address.IpToString(), service.port,
      FamilyOf(instance.address), MetaJson(meta), std::max<int>(service.weight, 1));
}

// Fabio and Spring compare these IDs and names.
Check MaintenanceCheck(const Instance* instance, const std::string& reason) {
  const std::string no_reason =
      absl::StrCat("Maintenance mode is enabled for this ", instance ? "service" : "node",
                   ", but no reason was provided. This is a default message.");
  return {.id = instance ? "_service_maintenance:" + instance->id : "_node_maintenance",
          .name = instance ? "Service Maintenance Mode" : "Node Maintenance Mode",
          .is_critical = true,
          .instance = instance,
          .notes = reason.empty() ? no_reason : reason,
          .type = "maintenance"};
}

}  // namespace

std::vector<Check> ChecksOf(const Node& node, const Instance* only) {
  std::vector<Check> checks;
  if (node.maintenance()) checks.push_back(MaintenanceCheck(nullptr, *node.maintenance()));
  checks.push_back(
      {kSerfCheck, "Serf Health Status", !node.is_healthy(), nullptr,
       node.is_healthy() ? "Agent alive and reachable" : "Agent not live or unreachable"});
  for (const Instance& each : node.instances()) {
    if (only != nullptr && only != &each) continue;
    if (each.maintenance) checks.push_back(MaintenanceCheck(&each, *each.maintenance));
    // The output is only the published reason, because a check's real output can contain secrets.
    checks.push_back({"service:" + each.id,
                      absl::StrCat("Service '", each.service->name, "' check"), each.is_critical,
                      &each, each.is_critical ? each.service->reason : ""});
  }
  if (only == nullptr) std::ranges::sort(checks, {}, &Check::id);
  return checks;
}

std::string StringJson(const std::string& text) {
  std::string json;
  model::AppendJsonString(text, &json);
  return json;
}

std::string StringsJson(const std::vector<std::string>& texts) {
  std::string json;
  model::AppendJson(texts, &json);
  return json;
}

std::string CheckJson(const Node& node, const Check& check) {
  const Instance* const instance = check.instance;
  return absl::Substitute(
      R"({"Node":$0,"CheckID":$1,"Name":$2,"Status":"$3","Notes":$4,"Output":$5,$6,)"
      R"("Type":"$7","Definition":{},$8})",
      StringJson(node.name()), StringJson(check.id), StringJson(check.name), check.status(),
      StringJson(check.notes), StringJson(check.output),
      absl::Substitute(R"("ServiceID":$0,"ServiceName":$1,"ServiceTags":$2)",
                       StringJson(instance ? instance->id : ""),
                       StringJson(instance ? instance->service->name : ""),
                       instance ? StringsJson(instance->Tags()) : "[]"),
      check.type, kIndexFields);
}

std::string NodeJson(const Node& node, const std::string& datacenter) {
  return absl::StrCat("{", NodeFields(node, datacenter, "Meta"), ",", kIndexFields, "}");
}

std::string MemberJson(const Node& node, const std::string& datacenter) {
  const wire::Attributes& member = node.attributes();
  return absl::Substitute(
      R"({"Name":$0,"Addr":"$1","Port":$2,"Tags":{"acls":"0","build":$3,"dc":$4,"id":"$5",)"
      R"("role":"node","segment":"","vsn":"2","vsn_max":"3","vsn_min":"2"},"Status":$6,)"
      R"("ProtocolMin":1,"ProtocolMax":5,"ProtocolCur":2,)"
      R"("DelegateMin":2,"DelegateMax":5,"DelegateCur":4})",
      StringJson(node.name()), member.address.IpToString(), member.address.port(),
      StringJson(std::string(wire::VersionOf(member)) + ":muster"), StringJson(datacenter),
      UuidOf(node), static_cast<int>(node.status()));
}

std::string SelfJson(const Node& node, const std::string& datacenter) {
  return absl::Substitute(
      R"({"Config":{"Datacenter":$0,"NodeName":$1,"NodeID":"$2","Revision":"muster",)"
      R"("Server":false,"Version":"1.7.3"},"Member":$3,"Meta":$4})",
      StringJson(datacenter), StringJson(node.name()), UuidOf(node), MemberJson(node, datacenter),
      MetaJson(node.attributes().tags));
}

std::string ServiceJson(const Instance& instance) {
  return absl::Substitute(R"({$0,"Proxy":$1,"Connect":{},$2})", ServiceFields(instance), kNoProxy,
                          kIndexFields);
}

std::string AgentServiceJson(const Instance& instance, bool with_hash) {
  const std::string fields = ServiceFields(instance);
  if (!with_hash) return absl::StrCat("{", fields, "}");
  Digest hash;
  hash.Add(fields);
  return absl::Substitute(R"({$0,"ContentHash":"$1"})", fields, absl::Hex(hash.value()));
}

std::string CatalogEntryJson(const Node& node, const Instance& instance,
                             const std::string& datacenter) {
  return absl::Substitute(R"({$0,"ServiceKind":"",$1,"ServiceProxy":$2,"ServiceConnect":{},$3})",
                          NodeFields(node, datacenter, "NodeMeta"),
                          ServiceFields(instance, "Service", "ServiceName"), kNoProxy,
                          kIndexFields);
}

std::string HealthEntryJson(const Node& node, const Instance& instance,
                            const std::string& datacenter) {
  std::string checks;
  for (const Check& check : ChecksOf(node, &instance)) AppendItem(CheckJson(node, check), &checks);
  return absl::Substitute(R"({"Node":$0,"Service":$1,"Checks":[$2]})", NodeJson(node, datacenter),
                          ServiceJson(instance), checks);
}

void AppendItem(const std::string& item, std::string* list) {
  absl::StrAppend(list, list->empty() ? "" : ",", item);
}

}  // namespace muster::api::consul
