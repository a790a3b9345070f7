#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "src/api/offer/service_directory.h"
#include "src/base/address.h"
#include "src/base/ids.h"
#include "src/core/node.h"
#include "src/wire/message.h"

namespace muster::api::consul {

// What the agent knows about one member. It has a `member`, a kept instance, or both.
struct NodeSource {
  const HostId& id() const { return member ? member->id() : kept.front().instance.member; }
  const std::string& name() const {
    return member ? member->attributes().name : kept.front().member_name;
  }

  std::optional<core::MemberView> member;
  std::vector<SharedServices> sets = {};
  std::vector<KeptServer> kept = {};
};

// The numbers are Serf's.
enum class MemberStatus : uint8_t { kAlive = 1, kLeaving = 2, kLeft = 3, kFailed = 4 };

struct Instance {
  // Each tag as KEY or KEY=VALUE, sorted.
  std::vector<std::string> Tags() const;

  const ServiceInstance* service = nullptr;  // owned by the node
  std::string id;
  Address address;
  bool is_critical = false;                     // the result of its own check
  std::optional<std::string> maintenance = {};  // the operator's reason, which can be empty
};

// One member and its instances in Consul's terms. It is immutable, so snapshots share it.
class Node {
 public:
  Node(NodeSource source, std::string name);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // True only if these arguments would give an equal node.
  bool IsMadeFrom(const NodeSource& source, const std::string& name) const;

  const HostId& id() const { return source_.id(); }
  const std::string& name() const { return name_; }
  const wire::Attributes& attributes() const {
    return source_.member ? source_.member->attributes() : remembered_;
  }
  MemberStatus status() const;
  // The result of the check `serfHealth`.
  bool is_healthy() const { return status() == MemberStatus::kAlive || !source_.kept.empty(); }
  bool is_in_catalog() const { return is_healthy() || status() == MemberStatus::kFailed; }
  const std::optional<std::string>& maintenance() const { return maintenance_; }
  const std::vector<Instance>& instances() const { return instances_; }  // sorted by ID
  // Whether all checks of the instance and of this node pass.
  bool Passes(const Instance& instance) const {
    return is_healthy() && !maintenance_ && !instance.is_critical && !instance.maintenance;
  }
  // A hash of everything that a route can show.
  uint64_t digest() const { return digest_; }

 private:
  void ListInstances();
  void FindMaintenance();
  uint64_t ComputeDigest() const;

  NodeSource source_;
  std::string name_;
  wire::Attributes remembered_;  // of a member that is known only from its kept instances
  std::vector<Instance> instances_;
  std::optional<std::string> maintenance_;
  uint64_t digest_ = 0;
};

}  // namespace muster::api::consul
