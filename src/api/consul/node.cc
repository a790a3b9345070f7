#include "src/api/consul/node.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/base/hash.h"
#include "src/model/phase.h"
#include "src/model/service_reasons.h"
#include "src/wire/zone.h"

namespace muster::api::consul {
namespace {

using model::ReasonKind;

// Templates use the ID as a server name, so it must not contain the colons of an IPv6 address.
std::string InstanceId(const std::string& name, const Address& address) {
  std::string ip = address.IpToString();
  std::ranges::replace(ip, ':', '_');
  return absl::StrCat(name, "-", ip, "-", address.port());
}

// Consul's applications deregister before a planned stop, and some clients rely on that.
bool IsStopping(const ServiceInstance& service) {
  if (service.status != ServiceStatus::kDraining) {
    return service.condition.phase == model::Phase::kStopped;
  }
  const ReasonKind kind = model::KindOfReason(service.reason);
  return kind != ReasonKind::kMaintenance && kind != ReasonKind::kHostMaintenance;
}

void AddTags(const wire::Tags& tags, Digest* digest) {
  digest->Add(tags.size());
  for (const auto& [key, value] : tags) {
    digest->Add(key);
    digest->Add(value);
  }
}

}  // namespace

std::vector<std::string> Instance::Tags() const {
  std::vector<std::string> tags;
  tags.reserve(service->tags.size());
  for (const auto& [key, value] : service->tags) {
    // Muster stores KEY= like KEY. Traefik ignores KEY, but uses KEY= to remove a header.
    const bool is_plain = value.empty() && !key.starts_with("traefik.");
    tags.push_back(is_plain ? key : absl::StrCat(key, "=", value));
  }
  std::sort(tags.begin(), tags.end());
  return tags;
}

Node::Node(NodeSource source, std::string name)
    : source_(std::move(source)), name_(std::move(name)) {
  if (!source_.member) {
    const KeptServer& server = source_.kept.front();
    remembered_.address = server.member_address;
    if (!server.member_zone.empty()) remembered_.tags = {{wire::kZoneTag, server.member_zone}};
  }
  if (is_in_catalog()) ListInstances();
  FindMaintenance();
  digest_ = ComputeDigest();
}

bool Node::IsMadeFrom(const NodeSource& source, const std::string& name) const {
  // Records and sets are immutable, so their addresses identify them. Kept instances are copies.
  return source.kept.empty() && source_.kept.empty() && name == name_ &&
         &source.member->attributes() == &attributes() &&
         source.member->state == source_.member->state && source.sets == source_.sets;
}

MemberStatus Node::status() const {
  if (!source_.member) return MemberStatus::kFailed;
  if (source_.member->is_up()) return MemberStatus::kAlive;
  if (source_.member->has_left()) return MemberStatus::kLeft;
  return source_.member->state == wire::State::kLeaving ? MemberStatus::kLeaving
                                                        : MemberStatus::kFailed;
}

void Node::ListInstances() {
  std::map<std::string, Instance> by_id;
  const auto add = [&by_id](const ServiceInstance& service, const Address& host) {
    const Address address = service.At(host);
    const std::string key = InstanceId(service.name, address);
    const bool responds =
        service.status == ServiceStatus::kUp || service.status == ServiceStatus::kDraining;
    Instance& entry = by_id[key];
    if (entry.service == nullptr || entry.is_critical) entry = {&service, key, address, !responds};
  };
  for (const SharedServices& set : source_.sets) {
    for (const ServiceInstance& service : set->shape()) add(service, attributes().address);
  }
  // A kept instance is up, and replaces the lost one with its ID.
  for (const KeptServer& server : source_.kept) add(server.instance, server.member_address);
  instances_.reserve(by_id.size());
  for (auto& [key, instance] : by_id) {
    if (!IsStopping(*instance.service)) instances_.push_back(std::move(instance));
  }
}

void Node::FindMaintenance() {
  // A check of the node applies to all its instances, so it must not exist while one is up.
  const bool has_one_up = std::ranges::any_of(
      instances_, [](const Instance& each) { return each.service->status == ServiceStatus::kUp; });
  for (Instance& instance : instances_) {
    if (instance.service->status != ServiceStatus::kDraining) continue;
    const std::string& reason = instance.service->reason;
    const bool is_of_node =
        !has_one_up && model::KindOfReason(reason) == ReasonKind::kHostMaintenance;
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(reason, absl::MaxSplits(": ", 1));
    (is_of_node ? maintenance_ : instance.maintenance) = parts.second;
  }
}

uint64_t Node::ComputeDigest() const {
  Digest all;
  all.Add(id().hi);
  all.Add(id().lo);
  all.Add(name_);
  all.Add(attributes().address);
  all.Add(attributes().agent);
  AddTags(attributes().tags, &all);
  all.Add(static_cast<uint64_t>(status()));
  all.Add(static_cast<uint64_t>(is_healthy()));
  for (const Instance& instance : instances_) {
    all.Add(instance.id);
    all.Add(static_cast<uint64_t>(instance.service->status));
    if (instance.service->status != ServiceStatus::kUp) all.Add(instance.service->reason);
    all.Add(instance.service->weight);
    AddTags(instance.service->tags, &all);
  }
  return all.value();
}

}  // namespace muster::api::consul
