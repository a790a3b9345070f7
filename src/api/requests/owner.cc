#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "src/api/context/call.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/near.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/services.h"
#include "src/base/status_macros.h"
#include "src/member/model/rendezvous.h"
#include "src/member/model/ring.h"
#include "src/wire/level.h"
#include "src/wire/zone.h"

// The routes that map a shard key to its owner (hashed by host id) or owners (hashed by name).

namespace muster::api {
namespace {

// Returns a warning if a live member runs a version that may choose a different owner, or else "".
std::string WarnOfOlderMember(const Backend& backend) {
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    if (!member.is_up() || member.level() >= wire::Level::kFourth) continue;
    return absl::StrCat(backend.DisplayName(i),
                        " runs a version before 0.10.0, which ignores services that have their own "
                        "address, so it may choose a different owner; upgrade it");
  }
  return "";
}

// Iterates over the possible owners of a shard key: service instances if the filter names a
// service, and otherwise members.
class CandidateWalk {
 public:
  CandidateWalk(const Backend& backend, const ServiceFilter& filter)
      : backend_(backend), members_(backend) {
    if (filter.has_name()) services_.emplace(backend);
  }

  // Examines the next member or instance, and passes it to `add` if it is eligible. Returns false
  // when none are left.
  template <typename Add>
  bool Step(const ServiceFilter& filter, Add add) {
    if (!services_) {
      if (next_ == members_.rest().size()) return false;
      const core::MemberView& member = members_.rest()[next_++];
      if (member.is_up() && filter.tags().Matches(member.attributes().tags)) add({member.id()});
      return true;
    }
    const ServiceInstance* const service = services_->Next();
    if (service != nullptr && service->status == ServiceStatus::kUp && filter.Matches(*service)) {
      has_own_address_ = has_own_address_ || service->ip.is_set();
      add({service->member, service->port, service->ip});
    }
    return service != nullptr;
  }

  IfSet<std::string> Warning() const {
    std::string warning =
        backend_.warning(services_ ? standing::List::kServices : standing::List::kMembers);
    if (warning.empty() && has_own_address_) warning = WarnOfOlderMember(backend_);
    return warning.empty() ? IfSet<std::string>() : warning;
  }

 private:
  const Backend& backend_;
  MemberWalk members_;
  size_t next_ = 0;                      // the index of the next member
  std::optional<ServiceWalk> services_;  // set if the candidates are service instances
  bool has_own_address_ = false;         // whether any candidate has its own IP address
};

Address AddressOfServer(const Backend& backend, const model::Rendezvous::Candidate& server) {
  ServiceInstance service;
  service.member = server.member;
  service.port = server.port;
  service.ip = server.ip;
  return ServiceAddress(backend, service);
}

class OwnerSearch {
 public:
  OwnerSearch(const Context& context, const std::string& key, ServiceFilter filter)
      : context_(context),
        filter_(std::move(filter)),
        walk_(context.backend, filter_),
        all_{model::Rendezvous(key)},
        near_{model::Rendezvous(key)},
        own_zone_(
            std::make_shared<std::string>(ZoneOfMember(context.backend, context.backend.self()))),
        choice_(*own_zone_, filter_.near_min()) {
    answer_.key = key;
  }

  Outcome operator()() {
    if (walk_.Step(filter_, [this](const model::Rendezvous::Candidate& each) { Add(each); }))
      return kLater;
    const Backend& backend = context_.backend;
    if (filter_.near_min() > 0) answer_.near = choice_.stays_near();
    const OwnerSelection& drawing = answer_.near.value_or(false) ? near_ : all_;
    answer_.candidates = drawing.candidates;
    if (const std::optional<model::Rendezvous::Candidate>& owner = drawing.rendezvous.owner()) {
      answer_.member = ReferTo(backend, owner->member);
      if (filter_.has_name()) answer_.address = AddressOfServer(backend, *owner).ToString();
    }
    const StatusView status = backend.status();
    answer_.peers = static_cast<int64_t>(status.agreement.peers);
    answer_.agreeing = status.agreeing();
    if (status.agreement.hears_nobody) answer_.hears_nobody = true;
    answer_.settled_ms = (backend.now() - context_.candidates.LastChange(filter_)).millis();
    answer_.warning = walk_.Warning();
    return MakeReply(answer_);
  }

 private:
  struct OwnerSelection {
    model::Rendezvous rendezvous;
    int64_t candidates = 0;

    void Add(const model::Rendezvous::Candidate& candidate) {
      rendezvous.Add(candidate);
      ++candidates;
    }
  };

  void Add(const model::Rendezvous::Candidate& candidate) {
    all_.Add(candidate);
    if (filter_.near_min() == 0) return;
    const std::string zone = ZoneOfMember(context_.backend, candidate.member);
    choice_.Count(zone);
    if (zone == *own_zone_) near_.Add(candidate);
  }
  const Context& context_;
  ServiceFilter filter_;
  CandidateWalk walk_;
  OwnerSelection all_, near_;
  // On the heap, because `choice_` points to it and this object is moved.
  std::shared_ptr<const std::string> own_zone_;
  NearChoice choice_;
  OwnerAnswer answer_;
};

class OwnersSearch {
 public:
  OwnersSearch(const Backend& backend, std::string key, ServiceFilter filter, size_t count)
      : backend_(backend),
        key_(std::move(key)),
        filter_(std::move(filter)),
        count_(count),
        walk_(backend, filter_) {}

  Outcome operator()() {
    if (walk_.Step(filter_, [this](const model::Rendezvous::Candidate& each) { Add(each); }))
      return kLater;
    OwnersAnswer answer{key_, {}, std::ssize(places_), walk_.Warning()};
    for (const size_t index : model::FindOwners(key_, places_, count_)) {
      const auto& [id, address] = candidates_[index];
      answer.owners.push_back({ReferTo(backend_, id), address.ToString()});
      if (std::string zone = ZoneOfMember(backend_, id); !zone.empty())
        answer.owners.back().zone = std::move(zone);
    }
    return MakeReply(std::move(answer));
  }

 private:
  void Add(const model::Rendezvous::Candidate& candidate) {
    const std::optional<core::MemberView> member = backend_.Find(candidate.member);
    if (!member) return;
    const wire::Attributes& host = member->attributes();
    const Address address =
        candidate.port == 0 ? host.address : AddressOfServer(backend_, candidate);
    candidates_.emplace_back(candidate.member, address);
    places_.push_back(model::OwnerCandidate::Of(host.name, wire::ZoneOf(host.tags), address));
  }

  const Backend& backend_;
  std::string key_;
  ServiceFilter filter_;
  size_t count_;
  CandidateWalk walk_;
  std::vector<std::pair<HostId, Address>> candidates_;
  std::vector<model::OwnerCandidate> places_;  // parallel to `candidates_`
};

}  // namespace

Outcome FindOwner(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto filter,
                          ServiceFilter::Parse(context.backend, call.target().query));
  return call.InSteps(OwnerSearch(context, call.subject(), filter));
}

Outcome ListOwners(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto filter,
                          ServiceFilter::Parse(context.backend, call.target().query));
  size_t count = 1;
  const std::string* const text = call.target().Find("count");
  if (text != nullptr && (!absl::SimpleAtoi(*text, &count) || count < 1 || count > kOwnersMax)) {
    return MakeError(
        {errors::kBadParameter,
         absl::StrCat("count '", text->substr(0, 100), "' is not a number from 1 to ", kOwnersMax),
         "give the number of replicas, such as 2"});
  }
  return call.InSteps(OwnersSearch(context.backend, call.subject(), filter, count));
}

}  // namespace muster::api
