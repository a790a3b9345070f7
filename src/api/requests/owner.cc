#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/api/context/call.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/near.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/base/status_macros.h"
#include "src/member/model/rendezvous.h"
#include "src/wire/level.h"

// The owner of a key.

namespace muster::api {
namespace {

// Why a member of an older version can name another owner. Empty if there is no such member.
std::string WarnOfOlderMember(const Backend& backend) {
  for (size_t i = 0; i < backend.size(); ++i) {
    const core::MemberView member = backend.view(i);
    if (!member.is_up() || member.level() >= wire::Level::kFourth) continue;
    return absl::StrCat(backend.DisplayName(i),
                        " runs a version before 0.10.0, which does not see services with an "
                        "address of their own, so it can name another owner; upgrade it");
  }
  return "";
}

// Finds the owner of a key. Asks the candidates one at a time: services if the filter has a name,
// otherwise members.
class OwnerSearch {
 public:
  OwnerSearch(const Context& context, const std::string& key, ServiceFilter filter)
      : context_(context),
        filter_(std::move(filter)),
        members_(context.backend),
        all_{model::Rendezvous(key)},
        near_{model::Rendezvous(key)},
        own_zone_(
            std::make_shared<std::string>(ZoneOfMember(context.backend, context.backend.self()))),
        choice_(*own_zone_, filter_.near_min()) {
    answer_.key = key;
    if (filter_.has_name()) services_.emplace(context.backend);
  }

  Outcome operator()() {
    if (services_ ? TakeService() : TakeMember()) return kLater;
    const Backend& backend = context_.backend;
    if (filter_.near_min() > 0) answer_.near = choice_.stays_near();
    const Drawing& drawing = answer_.near.value_or(false) ? near_ : all_;
    answer_.candidates = drawing.candidates;
    if (const std::optional<model::Rendezvous::Candidate>& owner = drawing.rendezvous.owner()) {
      answer_.member = ReferTo(backend, owner->member);
      if (services_) answer_.address = AddressOf(*owner).ToString();
    }
    const StatusView status = backend.status();
    answer_.peers = static_cast<int64_t>(status.agreement.peers);
    answer_.agreeing = status.agreeing();
    if (status.agreement.hears_nobody) answer_.hears_nobody = true;
    answer_.settled_ms = (backend.now() - context_.candidates.LastChange(filter_)).millis();
    std::string warning =
        backend.warning(services_ ? standing::List::kServices : standing::List::kMembers);
    if (warning.empty() && has_own_address_) warning = WarnOfOlderMember(backend);
    if (!warning.empty()) answer_.warning = std::move(warning);
    return MakeReply(answer_);
  }

 private:
  struct Drawing {
    model::Rendezvous rendezvous;
    int64_t candidates = 0;

    void Add(const model::Rendezvous::Candidate& candidate) {
      rendezvous.Add(candidate);
      ++candidates;
    }
  };

  // They look at the next candidate. False: there is none.
  bool TakeService() {
    const ServiceInstance* const service = services_->Next();
    if (service == nullptr) return false;
    const bool is_up = service->status == ServiceStatus::kUp;
    if (is_up && filter_.Matches(*service)) Add({service->member, service->port, service->ip});
    return true;
  }
  bool TakeMember() {
    if (next_ == members_.rest().size()) return false;
    const core::MemberView& member = members_.rest()[next_++];
    if (member.is_up() && filter_.tags().Matches(member.attributes().tags)) Add({member.id()});
    return true;
  }
  void Add(const model::Rendezvous::Candidate& candidate) {
    all_.Add(candidate);
    has_own_address_ = has_own_address_ || candidate.ip.is_set();
    if (filter_.near_min() == 0) return;
    const std::string zone = ZoneOfMember(context_.backend, candidate.member);
    choice_.Count(zone);
    if (zone == *own_zone_) near_.Add(candidate);
  }
  Address AddressOf(const model::Rendezvous::Candidate& owner) const {
    ServiceInstance service;
    service.member = owner.member;
    service.port = owner.port;
    service.ip = owner.ip;
    return ServiceAddress(context_.backend, service);
  }

  const Context& context_;
  ServiceFilter filter_;
  MemberWalk members_;
  size_t next_ = 0;                      // of the members
  std::optional<ServiceWalk> services_;  // instead of the members
  Drawing all_, near_;
  std::shared_ptr<const std::string> own_zone_;  // `choice_` points to it, and this object moves
  NearChoice choice_;
  bool has_own_address_ = false;  // one of the candidates
  OwnerAnswer answer_;
};

}  // namespace

Outcome FindOwner(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto filter,
                          ServiceFilter::Parse(context.backend, call.target().query));
  return call.InSteps(OwnerSearch(context, call.subject(), filter));
}

}  // namespace muster::api
