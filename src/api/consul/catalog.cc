#include "src/api/consul/catalog.h"

#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "src/api/context/topics.h"
#include "src/base/hash.h"

namespace muster::api::consul {

void NodeList::Add(const Node* node) {
  if (node == nullptr || (!nodes.empty() && nodes.back() == node)) return;
  nodes.push_back(node);
  digest = HashCombine(digest, node->digest());
}

void Snapshot::Add(const std::shared_ptr<const Node>& node) {
  by_id_.Insert(node->id(), node);
  members_.Add(node.get());
  bytes_ += sizeof(Node) + node->instances().size() * sizeof(Instance);
  if (!node->is_in_catalog()) return;
  nodes_.Add(node.get());
  by_name_.Insert(absl::AsciiStrToLower(node->name()), node.get());
  for (const Instance& instance : node->instances()) {
    by_service_[absl::AsciiStrToLower(instance.service->name)].Add(node.get());
  }
  if (!node->instances().empty()) instances_digest_ += node->digest();
}

const NodeList& Snapshot::NodesWith(const std::string& service) const {
  const NodeList* const found = by_service_.Find(absl::AsciiStrToLower(service));
  return found != nullptr ? *found : none_;
}

std::shared_ptr<const Node> Snapshot::FindMember(const HostId& id) const {
  const auto* const found = by_id_.Find(id);
  return found != nullptr ? *found : nullptr;
}

const Node* Snapshot::FindNode(const std::string& name_or_id) const {
  const std::string key = absl::AsciiStrToLower(name_or_id);
  if (const auto* const named = by_name_.Find(key)) return *named;
  const std::optional<HostId> id = HostId::FromHex(absl::StrReplaceAll(key, {{"-", ""}}));
  const Node* const node = id ? FindMember(*id).get() : nullptr;
  return node != nullptr && node->is_in_catalog() ? node : nullptr;
}

// The constructor copies the agent's lists, so that the snapshot shows a single version. The steps
// then group the copies by member, and convert the members in the order of their names.
class Catalog::Builder {
 public:
  explicit Builder(const Backend& backend)
      : sets_(backend.services()->all_with_lost()),
        kept_(backend.services()->kept()),
        snapshot_(std::make_shared<Snapshot>(CatalogVersion(backend))) {
    members_.reserve(backend.size());
    by_id_.reserve(backend.size());
    for (size_t i = 0; i < backend.size(); ++i) members_.push_back(backend.view(i));
  }

  // Returns null until the snapshot is complete. `previous` can be null.
  std::shared_ptr<const Snapshot> Step(const Snapshot* previous) {
    if (!members_.empty()) {
      AddMember(TakeLast(&members_));
    } else if (!sets_.empty()) {
      AddSet(TakeLast(&sets_));
    } else if (!kept_.empty()) {
      AddKept(TakeLast(&kept_));
    } else if (!sorted_.empty()) {
      Convert(std::move(sorted_.extract(sorted_.begin()).mapped()), previous);
    } else {
      return snapshot_;
    }
    return nullptr;
  }

 private:
  // Of several members with one name, a live one comes first.
  using Order = std::tuple<std::string, bool, HostId>;

  template <typename T>
  static T TakeLast(std::vector<T>* list) {
    T last = std::move(list->back());
    list->pop_back();
    return last;
  }

  void AddSource(NodeSource source) {
    const HostId id = source.id();
    Order order = {source.name(), !source.member || source.member->is_tombstone(), id};
    by_id_[id] = &sorted_.emplace(std::move(order), std::move(source)).first->second;
  }
  void AddMember(core::MemberView member) {
    if (member.state == wire::State::kPruned || member.is_nameless()) return;
    AddSource({std::move(member)});
  }
  void AddSet(SharedServices set) {
    if (NodeSource** source = by_id_.Find(set->member())) (*source)->sets.push_back(std::move(set));
  }
  void AddKept(KeptServer server) {
    NodeSource** const source = by_id_.Find(server.instance.member);
    if (source == nullptr) return AddSource({std::nullopt, {}, {std::move(server)}});
    (*source)->kept.push_back(std::move(server));
  }

  void Convert(NodeSource source, const Snapshot* previous) {
    // Clients assign checks to nodes by name, so a failed member must not share its successor's.
    std::string name = source.name();
    if (snapshot_->FindNode(name) != nullptr) name += "~" + source.id().ToHexPrefix(4);
    std::shared_ptr<const Node> node = previous ? previous->FindMember(source.id()) : nullptr;
    if (node == nullptr || !node->IsMadeFrom(source, name)) {
      node = std::make_shared<const Node>(std::move(source), std::move(name));
    }
    snapshot_->Add(node);
  }

  std::vector<core::MemberView> members_;
  std::vector<SharedServices> sets_;
  std::vector<KeptServer> kept_;
  std::map<Order, NodeSource> sorted_;
  LookupMap<HostId, NodeSource*> by_id_;
  std::shared_ptr<Snapshot> snapshot_;
};

Catalog::Catalog(const Backend* backend) : backend_(*backend) {}

Catalog::~Catalog() = default;

std::shared_ptr<const Snapshot> Catalog::StepTowards(uint64_t version) {
  if (latest_ != nullptr && latest_->version() >= version) return latest_;
  if (builder_ == nullptr) {
    builder_ = std::make_unique<Builder>(backend_);
  } else if (std::shared_ptr<const Snapshot> complete = builder_->Step(latest_.get())) {
    latest_ = std::move(complete);
    builder_.reset();
  }
  return nullptr;
}

}  // namespace muster::api::consul
