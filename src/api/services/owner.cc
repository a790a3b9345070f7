#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "src/api/common/service_filter.h"
#include "src/api/context/candidate_log.h"
#include "src/api/offer/lookup.h"
#include "src/api/offer/shapes.h"
#include "src/api/services/handlers.h"
#include "src/api/services/rendezvous.h"
#include "src/api/services/service_list.h"

// GET /v1/owner/{name}: who owns a key.

namespace muster::api {
namespace {

// Asks the candidates one at a time.
class OwnerSearch {
 public:
  OwnerSearch(Context& context, const Call& call, ServiceFilter filter)
      : context_(context),
        call_(call),
        filter_(std::move(filter)),
        members_(*context.backend),
        drawing_(call.subject) {
    if (is_for_service()) services_.emplace(*context.backend);
  }

  // True when the client has its answer.
  bool Step() {
    if (services_ ? TakeService() : TakeMember()) return false;
    call_.exchange->Answer(MakeReply(ToJson(MakeAnswer())));
    return true;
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
  bool is_for_service() const { return filter_.has_name(); }
  void Add(const Rendezvous::Candidate& candidate) {
    drawing_.Add(candidate);
    ++candidates_;
  }
  OwnerAnswer MakeAnswer() const {
    const Backend& backend = *context_.backend;
    const StatusView status = backend.status();
    OwnerAnswer answer;
    answer.key = call_.subject;
    if (const std::optional<Rendezvous::Candidate>& owner = drawing_.owner()) {
      answer.member = ReferTo(backend, owner->member);
      if (is_for_service()) {
        answer.address = ServiceAddress(backend, owner->member, owner->port).ToString();
      }
    }
    answer.candidates = candidates_;
    answer.peers = static_cast<int64_t>(status.peers);
    answer.agreeing = static_cast<int64_t>(status.agreeing);
    answer.settled_ms = (backend.now() - context_.candidates.LastChange(filter_)).millis();
    std::string warning = is_for_service() ? ServicesWarning(backend) : backend.warning();
    if (!warning.empty()) {
      answer.warning = std::move(warning);
    }
    return answer;
  }

  Context& context_;
  Call call_;
  ServiceFilter filter_;
  MemberWalk members_;
  size_t next_ = 0;                      // of the members
  std::optional<ServiceWalk> services_;  // instead of the members
  Rendezvous drawing_;
  int64_t candidates_ = 0;
};

}  // namespace

void FindOwner(const std::shared_ptr<Context>& context, const Call& call) {
  absl::StatusOr<ServiceFilter> filter = ServiceFilter::Parse(*context->backend, call.target);
  if (!filter.ok()) {
    call.exchange->Answer(MakeError(filter.status()));
    return;
  }
  const auto search = std::make_shared<OwnerSearch>(*context, call, *std::move(filter));
  context->slices.Add(call.exchange, [search] { return search->Step(); });
}

}  // namespace muster::api
