#include "src/api/consul/response.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/consul/shapes.h"
#include "src/api/context/pieces.h"
#include "src/api/context/topics.h"
#include "src/base/hash.h"
#include "src/member/standing/state.h"
#include "src/wire/zone.h"

namespace muster::api::consul {
namespace {

// The HTTP server sends a body up to this size as one buffer, so it is cached as one.
constexpr size_t kFlatBodyBytesMax = size_t{32} * 1024;

// With `near`, one pass over the nodes lists those at each distance.
enum Distance : uint8_t { kThisHost, kThisZone, kElsewhere, kDistances };

// What the successive responses for one selection share.
struct Series {
  std::shared_ptr<Catalog> catalog;
  Selection selection;
  std::shared_ptr<Pieces> pieces = std::make_shared<Pieces>();  // the JSON of each node
  // The last complete response, and digests of its input and its body.
  Reply reply = {};
  std::optional<uint64_t> input = {};
  uint64_t content = 0;
};

Reply Enclose(Form form, absl::Cord items) {
  if (form == Form::kServiceOr404 && items.empty()) {
    return MakePlainError(404, "unknown service ID; GET /v1/agent/services lists this host's IDs");
  }
  if (form == Form::kValueOrNull && items.empty()) items = "null";
  if (form != Form::kValueOrNull && form != Form::kServiceOr404) {
    items.Prepend(form == Form::kArray ? "[" : "{");
    items.Append(form == Form::kArray ? "]" : "}");
  }
  if (items.size() <= kFlatBodyBytesMax) items.Flatten();
  return {.body = std::move(items)};
}

// Builds one response. Each call advances the snapshot, or writes one node or service name.
class ResponseWork {
 public:
  explicit ResponseWork(std::shared_ptr<Series> series)
      : series_(std::move(series)), selection_(series_->selection), writer_(series_->pieces) {}

  bool operator()(Edition& edition) {
    if (snapshot_ == nullptr) {
      snapshot_ = series_->catalog->StepTowards(edition.version);
      if (snapshot_ == nullptr) return false;
      edition.version = snapshot_->version();
      FindNodes();
    }
    const uint64_t input = HashCombine(nodes_->digest, order_);
    if (series_->input != input) {
      if (WriteNext()) return false;
      Piece all = writer_.Finish();
      series_->reply = Enclose(selection_.route->form, std::move(all.text));
      series_->input = input;
      series_->content = HashCombine(all.news, order_);
    }
    edition.reply = series_->reply;
    edition.reply.version = std::to_string(edition.version);
    edition.news = series_->content;
    if (selection_.WatchesAllInstances()) edition.news += snapshot_->instances_digest();
    return true;
  }

 private:
  void FindNodes() {
    self_ = snapshot_->FindMember(series_->catalog->backend().self()).get();
    if (selection_.is_near && self_ != nullptr) {
      zone_ = wire::ZoneOf(self_->attributes().tags);
      order_ = std::hash<std::string>()(zone_);
    }
    nodes_ = &single_;
    switch (selection_.route->scope) {
      case Scope::kSelf:
        single_.Add(self_);
        break;
      case Scope::kNamedNode:
        single_.Add(snapshot_->FindNode(selection_.subject));
        break;
      case Scope::kMembers:
        nodes_ = &snapshot_->members();
        break;
      case Scope::kAllNodes:
        nodes_ = &snapshot_->nodes();
        break;
      case Scope::kNodesWithService:
        nodes_ = &snapshot_->NodesWith(selection_.subject);
        break;
    }
  }

  Distance DistanceOf(const Node& node) const {
    if (&node == self_) return kThisHost;
    return wire::ZoneOf(node.attributes().tags) == zone_ ? kThisZone : kElsewhere;
  }

  // Returns false if nothing is left to write.
  bool WriteNext() {
    const size_t count = nodes_->nodes.size();
    if (next_ < (selection_.is_near ? count * kDistances : count)) {
      const Node& node = *nodes_->nodes[next_ % count];
      const bool is_due = !selection_.is_near || DistanceOf(node) == next_ / count;
      if (is_due && selection_.Includes(node)) WriteNode(node);
      ++next_;
      return true;
    }
    if (tags_by_service_.empty()) return false;
    const auto service = tags_by_service_.extract(tags_by_service_.begin());
    const std::set<std::string>& tags = service.mapped();
    AddItems(absl::StrCat(StringJson(service.key()), ":", StringsJson({tags.begin(), tags.end()})));
    return true;
  }

  void WriteNode(const Node& node) {
    if (selection_.route->form == Form::kTagsByService) {
      for (const Instance& instance : node.instances()) {
        std::set<std::string>& tags = tags_by_service_[instance.service->name];
        for (std::string& tag : instance.Tags()) tags.insert(std::move(tag));
      }
    } else if (!writer_.Reuse(node.digest())) {
      AddItems(selection_.route->write(node, selection_));
      writer_.Close(node.digest());
    }
  }

  void AddItems(const std::string& json) {
    if (!json.empty()) writer_.Add(json, std::hash<std::string>()(json), 0);
  }

  std::shared_ptr<Series> series_;
  const Selection& selection_;
  PieceWriter writer_;
  std::shared_ptr<const Snapshot> snapshot_;
  const NodeList* nodes_ = nullptr;  // `single_`, or a list of the snapshot
  NodeList single_;
  const Node* self_ = nullptr;
  std::string zone_;
  uint64_t order_ = 0;  // a digest of what determines the order, apart from the nodes
  size_t next_ = 0;
  std::map<std::string, std::set<std::string>> tags_by_service_;
};

class CatalogEditor : public Editor {
 public:
  explicit CatalogEditor(Series series) : series_(std::make_shared<Series>(std::move(series))) {}

  std::shared_ptr<Edition> Current(const Request* reader) override {
    constexpr standing::List kList = standing::List::kServices;
    const Backend& backend = series_->catalog->backend();
    // After an error, clients keep their instances. A list that is only stale must not fail,
    // because Traefik would then ignore the changes of all services.
    if (reader != nullptr && series_->selection.route->reads_catalog() &&
        !IsWhole(backend.facts(), kList)) {
      const auto failure = std::make_shared<Edition>();
      failure->reply = MakePlainError(503, backend.warning(kList));
      return failure;
    }
    const uint64_t version = CatalogVersion(backend);
    if (last_ == nullptr || last_->version != version) {
      last_ = std::make_shared<Edition>();
      last_->version = version;
      last_->work = ResponseWork(series_);
    }
    return last_;
  }

  // Includes a share of the snapshot, which even a short response keeps in memory.
  size_t bytes() const override {
    const auto sharers = static_cast<size_t>(series_->catalog.use_count());
    return KeptBytes(*series_->pieces, last_.get()) + series_->catalog->bytes() / sharers;
  }

 private:
  std::shared_ptr<Series> series_;
  std::shared_ptr<Edition> last_;
};

}  // namespace

std::unique_ptr<Editor> MakeEditor(std::shared_ptr<Catalog> catalog, Selection selection) {
  return std::make_unique<CatalogEditor>(Series{std::move(catalog), std::move(selection)});
}

}  // namespace muster::api::consul
