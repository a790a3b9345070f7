#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "src/api/consul/node.h"
#include "src/api/offer/backend.h"
#include "src/base/ids.h"
#include "src/base/lookup_map.h"

namespace muster::api::consul {

struct NodeList {
  // Ignores null, and a repetition of the last node.
  void Add(const Node* node);

  std::vector<const Node*> nodes;
  uint64_t digest = 0;  // of all these nodes
};

// All nodes at one version of the catalog. Its lists are sorted by name.
class Snapshot {
 public:
  explicit Snapshot(uint64_t version) : version_(version) {}

  void Add(const std::shared_ptr<const Node>& node);

  uint64_t version() const { return version_; }
  const NodeList& members() const { return members_; }  // including those that have left
  const NodeList& nodes() const { return nodes_; }
  const NodeList& NodesWith(const std::string& service) const;
  // These return null if there is no such node.
  std::shared_ptr<const Node> FindMember(const HostId& id) const;
  const Node* FindNode(const std::string& name_or_id) const;
  // Changes with every instance, and with every node that has one.
  uint64_t instances_digest() const { return instances_digest_; }
  size_t bytes() const { return bytes_; }

 private:
  uint64_t version_;
  LookupMap<HostId, std::shared_ptr<const Node>> by_id_;
  LookupMap<std::string, const Node*> by_name_;  // in lower case
  LookupMap<std::string, NodeList> by_service_;  // in lower case
  NodeList members_;
  NodeList nodes_;
  NodeList none_;
  uint64_t instances_digest_ = 0;
  size_t bytes_ = 0;
};

// Builds snapshots on demand. It builds only one at a time, however often the cluster changes.
class Catalog {
 public:
  // `backend` must outlive this object.
  explicit Catalog(const Backend* backend);
  ~Catalog();

  const Backend& backend() const { return backend_; }
  // Returns a snapshot of at least this CatalogVersion(). If there is none yet, it does a small
  // part of the work and returns null.
  std::shared_ptr<const Snapshot> StepTowards(uint64_t version);
  size_t bytes() const { return latest_ ? latest_->bytes() : 0; }

 private:
  class Builder;

  const Backend& backend_;
  std::shared_ptr<const Snapshot> latest_;
  std::unique_ptr<Builder> builder_;
};

}  // namespace muster::api::consul
