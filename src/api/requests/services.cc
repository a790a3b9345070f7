#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/api/context/call.h"
#include "src/api/context/edition.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/pieces.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/services/rendezvous.h"
#include "src/base/hash.h"
#include "src/base/status_macros.h"

// The services of the cluster, for users and for Prometheus, and the owner of a key.

namespace muster::api {
namespace {

std::vector<ServiceAnswer> KeptServersOf(const Backend& backend, const ServiceFilter& filter) {
  std::vector<ServiceAnswer> kept;
  for (const KeptServer& server : backend.services()->kept()) {
    if (filter.Matches(server.instance)) kept.push_back(ServiceShape(backend, server));
  }
  return kept;
}

// After an error, Prometheus keeps the targets that it has.
Reply KeepTargets(const std::string& warning) {
  return MakeError({errors::kListInDoubt, warning, "GET /v1/services shows the list anyway"});
}

// What an answer says besides the services.
ServicesAnswer FrameOf(const Backend& backend, const ServiceFilter& filter) {
  ServicesAnswer frame;
  if (std::string warning = ServicesWarning(backend); !warning.empty()) {
    frame.warning = std::move(warning);
  }
  if (backend.services()->is_complete()) {
    std::vector<ServiceAnswer> kept = KeptServersOf(backend, filter);
    if (frame.warning || !kept.empty()) frame.kept = std::move(kept);
  }
  return frame;
}

// How a list of services is written.
struct ServiceFormat {
  const char* name;
  Json (*shape)(ServiceAnswer);
  Reply (*reply)(const ServicesAnswer& frame, ItemList& items);
};

Reply ReplyForUsers(const ServicesAnswer& frame, ItemList& items) {
  return items.AsReply(frame, &ServicesAnswer::services);
}

Reply ReplyForPrometheus(const ServicesAnswer& frame, ItemList& items) {
  if (frame.kept) {
    for (const ServiceAnswer& server : *frame.kept) items.Add(DumpJson(PrometheusShape(server)));
  }
  return items.empty() && frame.warning ? KeepTargets(*frame.warning) : items.AsReply();
}

constexpr ServiceFormat kForUsers = {"services", ToJson<ServiceAnswer>, ReplyForUsers};
constexpr ServiceFormat kForPrometheus = {"prometheus", PrometheusShape, ReplyForPrometheus};

// Writes one edition of a list. The services of a member are one piece. A step takes over a piece,
// or looks at one service.
struct ServiceListWork {
  bool operator()(Edition& edition) {
    if (set < sets.size()) {
      if (Write(sets[set])) ++set;
      return false;
    }
    const Piece all = writer.Finish();
    ItemList items;
    items.AddShared(all.text);
    edition.news = HashCombine(frame_news, all.news);
    edition.Finish(format.reply(frame, items), edition.news);
    return true;
  }

  // True at the end of these services.
  bool Write(const SharedServices& services) {
    const auto address = reinterpret_cast<uintptr_t>(services.get());
    if (next == 0) {
      // A piece without a match has the address as its key, because its member does not matter.
      if (writer.Reuse(address)) return true;
      const int64_t index = backend.IndexOf(services->front().member);
      if (index < 0) return true;  // without its member, a program has no address
      Digest source;
      source.Add(address);
      source.Add(backend.DisplayName(static_cast<size_t>(index)));
      source.Add(backend.view(static_cast<size_t>(index)).attributes().address);
      source.Add(static_cast<uint64_t>(clock));
      key = source.value();
      if (writer.Reuse(key)) return true;
    }
    const ServiceInstance& service = (*services)[next++];
    const bool matches = filter.Matches(service);
    has_match |= matches;
    if (matches && backend.IndexOf(service.member) >= 0) {
      const std::string json = DumpJson(format.shape(ServiceShape(backend, service)));
      Digest digest;
      digest.Add(json);
      writer.Add(json, digest.value(), 0);
    }
    if (next < services->size()) return false;
    writer.Close(std::exchange(has_match, false) ? key : address, services);
    next = 0;
    return true;
  }

  const Backend& backend;
  const ServiceFormat& format;
  ServiceFilter filter;
  PieceWriter writer;
  std::vector<SharedServices> sets;
  ServicesAnswer frame;
  uint64_t frame_news;
  int64_t clock;  // changes when somebody sets the clock
  size_t set = 0;
  size_t next = 0;   // in that set
  uint64_t key = 0;  // of its piece
  bool has_match = false;
};

class ServiceListEditor : public Editor {
 public:
  // `is_whole`: the reader has asked for all, so each version is news.
  ServiceListEditor(const Backend& backend, const ServiceFormat& format, ServiceFilter filter,
                    bool is_whole)
      : backend_(backend), format_(format), filter_(std::move(filter)), is_whole_(is_whole) {}

  std::shared_ptr<Edition> Current(const Request*) override {
    const uint64_t version = ServicesVersion(backend_);
    const int64_t clock = backend_.ToUnixMicros(TimePoint());
    ServicesAnswer frame = FrameOf(backend_, filter_);
    Digest news;
    news.Add(DumpJson(ToJson(frame)));
    news.Add(is_whole_ ? version : 0);
    frame.version = version;
    Digest source = news;
    source.Add(version);
    source.Add(backend_.version());  // for names and addresses
    source.Add(static_cast<uint64_t>(clock));
    if (last_ != nullptr && source_ == source.value()) return last_;
    source_ = source.value();
    last_ = std::make_shared<Edition>();
    last_->version = version;
    last_->work = ServiceListWork{
        backend_,         format_,      filter_, PieceWriter(kept_), backend_.services()->all(),
        std::move(frame), news.value(), clock};
    return last_;
  }
  size_t bytes() const override { return KeptBytes(*kept_, last_.get()); }

 private:
  const Backend& backend_;
  const ServiceFormat& format_;
  ServiceFilter filter_;
  bool is_whole_;
  std::shared_ptr<Pieces> kept_ = std::make_shared<Pieces>();
  std::shared_ptr<Edition> last_;
  uint64_t source_ = 0;  // a digest of what `last_` is made of
};

Outcome ReadServices(Context& context, Call& call, const ServiceFormat& format,
                     const ServiceFilter& filter) {
  const std::string selection = SelectionOf(call.target().query);
  // The name of a member can stand for another id later.
  const std::string member = filter.member() ? filter.member()->ToHex() : "";
  const std::string key = absl::StrCat(format.name, "/", member, "?", selection);
  return call.Read(context.topics.Find(key, Subject::kServices, [&] {
    return std::make_unique<ServiceListEditor>(context.backend, format, filter, selection.empty());
  }));
}

Reply FilterError(const absl::Status& status) {
  return absl::IsInvalidArgument(status) ? MakeError(status) : MemberError(status);
}

// Finds the owner of a key. Asks the candidates one at a time: services if the filter has a name,
// otherwise members.
class OwnerSearch {
 public:
  OwnerSearch(const Context& context, const std::string& key, ServiceFilter filter)
      : context_(context), filter_(std::move(filter)), members_(context.backend), drawing_(key) {
    answer_.key = key;
    if (filter_.has_name()) services_.emplace(context.backend);
  }

  Outcome operator()() {
    if (services_ ? TakeService() : TakeMember()) return kLater;
    const Backend& backend = context_.backend;
    if (const std::optional<Rendezvous::Candidate>& owner = drawing_.owner()) {
      answer_.member = ReferTo(backend, owner->member);
      if (services_)
        answer_.address = ServiceAddress(backend, owner->member, owner->port).ToString();
    }
    const StatusView status = backend.status();
    answer_.peers = static_cast<int64_t>(status.agreement.peers);
    answer_.agreeing = status.agreeing();
    if (status.agreement.hears_nobody) answer_.hears_nobody = true;
    answer_.settled_ms = (backend.now() - context_.candidates.LastChange(filter_)).millis();
    std::string warning = services_ ? ServicesWarning(backend) : backend.warning();
    if (!warning.empty()) answer_.warning = std::move(warning);
    return MakeReply(answer_);
  }

 private:
  // They look at the next candidate. False: there is none.
  bool TakeService() {
    const ServiceInstance* const service = services_->Next();
    if (service == nullptr) return false;
    const bool is_up = service->status == ServiceStatus::kUp;
    if (is_up && filter_.Matches(*service)) Add({service->member, service->port});
    return true;
  }
  bool TakeMember() {
    if (next_ == members_.rest().size()) return false;
    const core::MemberView& member = members_.rest()[next_++];
    if (member.is_up() && filter_.tags().Matches(member.attributes().tags)) Add({member.id()});
    return true;
  }
  void Add(const Rendezvous::Candidate& candidate) {
    drawing_.Add(candidate);
    ++answer_.candidates;
  }

  const Context& context_;
  ServiceFilter filter_;
  MemberWalk members_;
  size_t next_ = 0;                      // of the members
  std::optional<ServiceWalk> services_;  // instead of the members
  Rendezvous drawing_;
  OwnerAnswer answer_;
};

}  // namespace

Outcome ListServices(Context& context, Call& call) {
  const auto filter = ServiceFilter::Parse(context.backend, call.target().query);
  if (!filter.ok()) return FilterError(filter.status());
  return ReadServices(context, call, kForUsers, *filter);
}

Outcome ListPrometheusTargets(Context& context, Call& call) {
  const Backend& backend = context.backend;
  if (!backend.services()->is_complete()) return KeepTargets(ServicesWarning(backend));
  auto filter = ServiceFilter::Parse(backend, call.target().query);
  if (!filter.ok()) return FilterError(filter.status());
  filter->LeaveOutDown();
  return ReadServices(context, call, kForPrometheus, *filter);
}

Outcome FindOwner(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto filter,
                          ServiceFilter::Parse(context.backend, call.target().query));
  return call.InSteps(OwnerSearch(context, call.subject(), filter));
}

}  // namespace muster::api
