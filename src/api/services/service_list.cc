#include "src/api/services/service_list.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "src/api/common/long_text.h"
#include "src/api/common/service_filter.h"
#include "src/api/context/reading.h"
#include "src/api/offer/shapes.h"
#include "src/api/services/handlers.h"
#include "src/base/hash.h"

// The services of the cluster, for users and for Prometheus.

namespace muster::api {
namespace {

// Writes the services that a filter selects, one at a time.
class ServiceList {
 public:
  using Shape = Json (*)(const Backend& backend, const ServiceInstance& service);
  using Done = std::function<void(ItemList* items, const Digest& digest)>;

  ServiceList(const Backend& backend, std::shared_ptr<const ServiceFilter> filter, Shape shape,
              Done done)
      : backend_(backend),
        filter_(std::move(filter)),
        shape_(shape),
        done_(std::move(done)),
        services_(backend) {}

  // True when all are written.
  bool Step() {
    const ServiceInstance* const service = services_.Next();
    if (service == nullptr) {
      done_(&items_, digest_);
      return true;
    }
    // Without its member, a program has no address.
    if (!filter_->Matches(*service) || backend_.IndexOf(service->member) < 0) return false;
    const std::string json = DumpJson(shape_(backend_, *service));
    digest_.Add(json);
    items_.Add(json);
    return false;
  }

 private:
  const Backend& backend_;
  std::shared_ptr<const ServiceFilter> filter_;
  Shape shape_;
  Done done_;
  ServiceWalk services_;
  ItemList items_;
  Digest digest_;
};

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

void AnswerList(Context& context, const Call& call,
                const std::shared_ptr<const ServiceFilter>& filter) {
  ServicesAnswer frame;
  frame.version = ServicesVersion(*context.backend);
  if (std::string warning = ServicesWarning(*context.backend); !warning.empty()) {
    frame.warning = std::move(warning);
  }
  if (context.backend->services()->is_complete()) {
    std::vector<ServiceAnswer> kept = KeptServersOf(*context.backend, *filter);
    if (frame.warning || !kept.empty()) frame.kept = std::move(kept);
  }
  const auto shape = [](const Backend& backend, const ServiceInstance& service) {
    return ToJson(ServiceShape(backend, service));
  };
  const auto list = std::make_shared<ServiceList>(
      *context.backend, filter, shape, [call, frame](ItemList* items, Digest digest) {
        Reply reply;
        reply.body =
            items->PutInto(DumpJson(ToJson(frame)) + "\n", KeyOf(&ServicesAnswer::services));
        digest.Add(frame.version);
        digest.Add(frame.warning.value_or(""));
        reply.etag = TagOf(digest);
        AnswerRead(call, frame.version, std::move(reply));
      });
  context.slices.Add(call.exchange, [list] { return list->Step(); });
}

// Null if the filter is wrong. Then the client has its answer.
std::shared_ptr<ServiceFilter> ParseFilter(const Context& context, const Call& call) {
  absl::StatusOr<ServiceFilter> filter = ServiceFilter::Parse(*context.backend, call.target);
  if (filter.ok()) return std::make_shared<ServiceFilter>(*std::move(filter));
  const bool is_member = !absl::IsInvalidArgument(filter.status());
  call.exchange->Answer(is_member ? MemberError(filter.status()) : MakeError(filter.status()));
  return nullptr;
}

}  // namespace

void ListServices(const std::shared_ptr<Context>& context, const Call& call) {
  const auto filter = ParseFilter(*context, call);
  if (filter == nullptr) return;
  Read(context, call, Subject::kServices,
       [filter](Context& owner, const Call& read) { AnswerList(owner, read, filter); });
}

void ListPrometheusTargets(const std::shared_ptr<Context>& context, const Call& call) {
  const std::string warning = ServicesWarning(*context->backend);
  if (!context->backend->services()->is_complete())
    return call.exchange->Answer(KeepTargets(warning));
  const auto filter = ParseFilter(*context, call);
  if (filter == nullptr) return;
  filter->LeaveOutDown();
  const auto shape = [](const Backend& backend, const ServiceInstance& service) {
    return PrometheusShape(ServiceShape(backend, service));
  };
  const auto answer = [call, warning, kept = KeptServersOf(*context->backend, *filter)](
                          ItemList* items, const Digest&) {
    for (const ServiceAnswer& server : kept) items->Add(DumpJson(PrometheusShape(server)));
    Reply reply;
    reply.body = items->Take();
    if (reply.body.empty() && !warning.empty()) return call.exchange->Answer(KeepTargets(warning));
    reply.body.Prepend("[");
    reply.body.Append("]\n");
    call.exchange->Answer(std::move(reply));
  };
  const auto list = std::make_shared<ServiceList>(*context->backend, filter, shape, answer);
  context->slices.Add(call.exchange, [list] { return list->Step(); });
}

}  // namespace muster::api
