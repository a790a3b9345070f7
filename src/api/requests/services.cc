#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/api/context/call.h"
#include "src/api/http/long_text.h"
#include "src/api/offer/filter.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/services/rendezvous.h"
#include "src/base/hash.h"
#include "src/base/status_macros.h"

// The services of the cluster, for users and for Prometheus, and the owner of a key.

namespace muster::api {
namespace {

// Writes the services that a filter selects, one at a time. `finish` gets them, and their digest.
Outcome WriteServices(const Backend& backend, Call& call, const ServiceFilter& filter,
                      Json (*shape)(ServiceAnswer),
                      const std::function<Reply(ItemList& items, Digest& digest)>& finish) {
  return call.InSteps([&backend, filter, shape, finish, services = ServiceWalk(backend),
                       items = ItemList(), digest = Digest()]() mutable -> Outcome {
    const ServiceInstance* const service = services.Next();
    if (service == nullptr) return finish(items, digest);
    // Without its member, a program has no address.
    if (!filter.Matches(*service) || backend.IndexOf(service->member) < 0) return kLater;
    const std::string json = DumpJson(shape(ServiceShape(backend, *service)));
    digest.Add(json);
    items.Add(json);
    return kLater;
  });
}

std::vector<ServiceAnswer> KeptServersOf(const Backend& backend, const ServiceFilter& filter) {
  std::vector<ServiceAnswer> kept;
  for (const KeptServer& server : backend.services()->kept()) {
    if (filter.Matches(server.instance)) kept.push_back(ServiceShape(backend, server));
  }
  return kept;
}

// After an error, Prometheus keeps the targets that it has.
Reply KeepTargets(const std::string& warning) {
  return MakeError("unavailable", warning, "GET /v1/services shows the list all the same");
}

Outcome AnswerServices(const Backend& backend, Call& call, const ServiceFilter& filter) {
  ServicesAnswer frame;
  frame.version = ServicesVersion(backend);
  if (std::string warning = ServicesWarning(backend); !warning.empty()) {
    frame.warning = std::move(warning);
  }
  if (backend.services()->is_complete()) {
    std::vector<ServiceAnswer> kept = KeptServersOf(backend, filter);
    if (frame.warning || !kept.empty()) frame.kept = std::move(kept);
  }
  const auto finish = [&call, frame](ItemList& items, Digest& digest) {
    digest.Add(frame.version);
    digest.Add(frame.warning.value_or(""));
    return call.Versioned(frame.version, digest, items.AsReply(frame, &ServicesAnswer::services));
  };
  return WriteServices(backend, call, filter, ToJson<ServiceAnswer>, finish);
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
  return call.AfterChange(Subject::kServices, [&context, &call, filter] {
    return AnswerServices(context.backend, call, *filter);
  });
}

Outcome ListPrometheusTargets(Context& context, Call& call) {
  const Backend& backend = context.backend;
  const std::string warning = ServicesWarning(backend);
  if (!backend.services()->is_complete()) return KeepTargets(warning);
  auto filter = ServiceFilter::Parse(backend, call.target().query);
  if (!filter.ok()) return FilterError(filter.status());
  filter->LeaveOutDown();
  const auto finish = [warning, kept = KeptServersOf(backend, *filter)](ItemList& items, Digest&) {
    for (const ServiceAnswer& server : kept) items.Add(DumpJson(PrometheusShape(server)));
    return items.empty() && !warning.empty() ? KeepTargets(warning) : items.AsReply();
  };
  return WriteServices(backend, call, *filter, PrometheusShape, finish);
}

Outcome FindOwner(Context& context, Call& call) {
  MUSTER_ASSIGN_OR_RETURN(const auto filter,
                          ServiceFilter::Parse(context.backend, call.target().query));
  return call.InSteps(OwnerSearch(context, call.subject(), filter));
}

}  // namespace muster::api
