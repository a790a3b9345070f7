#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/api/http/rights.h"
#include "src/api/offer/shapes.h"
#include "src/api/requests/routes.h"
#include "src/api/schema/error_codes.h"
#include "src/api/schema/service_key.h"
#include "src/api/schema/service_why.h"
#include "src/api/schema/services.h"
#include "src/base/error_codes.h"
#include "src/base/secret_text.h"
#include "src/base/status_macros.h"
#include "src/base/strings.h"
#include "src/member/filters/syntax.h"
#include "src/model/service_fields.h"
#include "src/model/service_key.h"

// Registers programs of this host, and removes them.

namespace muster::api {
namespace {

using Order = ServiceDirectory::Order;

// Reads the path, such as "web:8080".
absl::StatusOr<ServiceKey> ParseSubject(const std::string& subject) {
  const ServiceKey key = model::SplitServiceKey(subject);
  if (key.name.empty() || key.port == 0) {
    return Error(errors::kBadParameter,
                 absl::StrCat("'", subject.substr(0, 100),
                              "' is not a service name and port, such as web:8080"),
                 "add the port; a worker without a port can use port 1, as in worker:1, with "
                 "hold=1 and no check");
  }
  return key;
}

// The service that a request means. Without an address, that is the one at the address of this
// host. If there is none, and `may_guess`, it is the only one with this name and port.
absl::StatusOr<ServiceKey> FindSubject(const ServiceDirectory& directory, const Call& call,
                                       const std::string* address, bool may_guess) {
  MUSTER_ASSIGN_OR_RETURN(ServiceKey key, ParseSubject(call.subject()));
  if (address != nullptr) {
    MUSTER_ASSIGN_OR_RETURN(key.ip, ParseServiceIp(*address));
    return key;
  }
  if (!may_guess) return key;
  std::vector<ServiceKey> known = directory.FindKeys(key.name, key.port);
  // An order for a new service must not get the address of a program that has ended.
  if (call.request().method == "PUT")
    std::erase_if(known, [&](const ServiceKey& each) { return !directory.FindOrder(each); });
  if (known.empty() || !known.front().ip.is_set()) return key;
  if (known.size() == 1) return known.front();
  const auto ip_of = [](std::string* out, const ServiceKey& each) { *out += each.ip.IpToString(); };
  return Error(errors::kAmbiguousService,
               absl::StrCat("this host has ", key.ToString(),
                            " at several addresses: ", absl::StrJoin(known, ", ", ip_of)),
               "select one of them with `address`");
}

// The service of a request for maintenance, whose path may have only a name.
absl::StatusOr<ServiceKey> FindForMaintenance(const ServiceDirectory& directory, const Call& call) {
  const std::string& name = call.subject();
  const std::string* const address = call.target().Find("address");
  if (name.find(':') != std::string::npos) return FindSubject(directory, call, address, true);
  MUSTER_ASSIGN_OR_RETURN(const Address ip, ParseServiceIp(address == nullptr ? "" : *address));
  const auto is_other = [&](const ServiceKey& key) {
    return key.name != name || (address != nullptr && key.ip != ip);
  };
  // It ends for a service that is in maintenance, and begins for one whose program is not gone.
  const bool ends = call.request().method == "DELETE";
  std::vector<ServiceKey> keys = ends ? directory.KeysInMaintenance() : directory.FindKeys(name, 0);
  std::erase_if(keys, [&](const ServiceKey& key) {
    return is_other(key) || (!ends && !directory.FindOrder(key));
  });
  if (keys.empty()) keys = directory.FindKeys(name, 0);
  std::erase_if(keys, is_other);
  if (keys.size() == 1) return keys.front();
  if (keys.empty()) {
    return Error(errors::kNoSuchService, "this host has no service " + name.substr(0, 200),
                 "GET /v1/services lists the services");
  }
  const auto add = [](std::string* out, const ServiceKey& key) { *out += key.ToString(); };
  return Error(errors::kAmbiguousService,
               absl::StrCat("this host has several services named ", name, ": ",
                            absl::StrJoin(keys, ", ", add)),
               "add the port, and also `address` if the service has its own address");
}

// Unset: the request ends the maintenance.
absl::StatusOr<std::optional<std::string>> ReasonOfMaintenance(const Request& request) {
  if (request.method != "PUT") return std::optional<std::string>();
  MUSTER_ASSIGN_OR_RETURN(const auto asked, ReadRequest<MaintenanceRequest>(
                                                request.body.empty() ? "{}" : request.body));
  return std::optional<std::string>(asked.reason.value_or(""));
}

absl::Status TakeStatus(const ServiceRequest& request, Order* order) {
  if (!request.status) return absl::OkStatus();
  if (!order->check.empty()) {
    return Error(errors::kBadField,
                 absl::StrCat("status: the health check '", WithoutSecrets(order->check),
                              "' determines the status"),
                 absl::StrCat("to set it ", "yourself, also send \"check\": \"\""));
  }
  const std::optional<ServiceStatus> status = ParseServiceStatus(*request.status);
  if (!status || status == ServiceStatus::kUnknown) {
    return Error(errors::kBadField,
                 absl::StrCat("status '", *request.status, "' is not one of up, draining, down"));
  }
  order->status = *status;
  order->reason.clear();
  return absl::OkStatus();
}

absl::Status TakeDeregisterAfter(const ServiceRequest& request, bool is_held, Order* order) {
  constexpr Duration kMin = Duration::Seconds(1);
  constexpr Duration kMax = Duration::Seconds(int64_t{365} * 24 * 3600);
  Duration& after = order->deregister_after;
  if (is_held || request.deregister_after) after = Duration::Zero();
  const std::string text = request.deregister_after.value_or("");
  if (text.empty()) return absl::OkStatus();
  if (is_held) {
    return Error(errors::kBadField,
                 "deregister_after: a held service stays registered until its connection closes",
                 "remove this field, or register the service without hold=1");
  }
  if (ParseDuration(text, &after) && after >= kMin && after <= kMax) return absl::OkStatus();
  return Error(errors::kBadField,
               absl::StrCat("deregister_after '", text.substr(0, 100),
                            "' is not a duration from 1s to 365d"),
               R"(use a value such as "30m", or "" to keep the instance registered)");
}

absl::Status TakeHolderFlags(const RequestTarget& target, bool holds, Order* order) {
  MUSTER_ASSIGN_OR_RETURN(const bool is_crash, target.Flag("crash"));
  MUSTER_ASSIGN_OR_RETURN(order->is_overdue, target.Flag("overdue"));
  if (holds || target.Find("crash") != nullptr) order->announces_stop = is_crash;
  if (holds || order->is_held || !(is_crash || order->is_overdue)) return absl::OkStatus();
  return Error(errors::kBadParameter,
               absl::StrCat(is_crash ? "crash" : "overdue", "=1 applies only to a held service"),
               "add hold=1, or remove this parameter");
}

// What the request leaves out stays as it is.
absl::Status TakeRequest(const ServiceRequest& request, Order* order) {
  if (request.tags) {
    order->tags = *request.tags;
    std::sort(order->tags.begin(), order->tags.end());
  }
  // Options belong to the check that they came with.
  if (request.check && *request.check != order->check) order->check_options = {};
  MUSTER_RETURN_IF_ERROR(
      model::ReadServiceFields(ToJson(request), model::CheckSource::kApi, order));
  MUSTER_RETURN_IF_ERROR(TakeStatus(request, order));
  if (!request.reason) return absl::OkStatus();
  if (order->status != ServiceStatus::kDown) {
    return Error(errors::kBadField, "reason: this field is allowed only with the status down");
  }
  order->reason = *request.reason;
  return absl::OkStatus();
}

// `check` and `tags` can also be arrays of strings. ServiceRequest keeps their original types,
// because generated clients depend on those.
absl::StatusOr<ServiceRequest> ReadServiceRequest(const std::string& body) {
  MUSTER_ASSIGN_OR_RETURN(Json json,
                          ParseJson(body.empty() ? "{}" : body, model::kRequestValuesMax));
  const auto is_list = [&json](const char* key) {
    return json.contains(key) && json[key].is_array();
  };
  for (const char* const key : {"check", "tags"}) {
    if (!is_list(key) || std::ranges::all_of(json[key], &Json::is_string)) continue;
    return Error(errors::kBadField,
                 absl::StrCat("each item of the field '", key, "' must be a string"),
                 R"(write lists as in {"check": ["tcp", "http:/ready"], "tags": ["primary"]})");
  }
  if (is_list("check")) {
    const Json list = json["check"];
    const bool is_single = list.size() == 1 && !list[0].get_ref<const std::string&>().empty();
    json["check"] = is_single ? list[0] : Json(DumpJson(list));
  }
  std::vector<std::string> tags;
  if (is_list("tags")) ReadJson(std::exchange(json["tags"], Json::object()), &tags);
  MUSTER_ASSIGN_OR_RETURN(ServiceRequest request, ReadRequestOf<ServiceRequest>(json));
  if (!tags.empty()) request.tags = filters::ReadServiceTags(tags);
  return request;
}

// `holds`: a program describes itself, so no check or weight of an earlier owner counts.
absl::StatusOr<Order> ParseOrder(const ServiceDirectory& directory, const Call& call, bool holds,
                                 bool updates) {
  MUSTER_ASSIGN_OR_RETURN(const auto request, ReadServiceRequest(call.request().body));
  // Programs that hold a service must never reach another one.
  MUSTER_ASSIGN_OR_RETURN(
      const ServiceKey key,
      FindSubject(directory, call, request.address ? &*request.address : nullptr,
                  !holds && !updates));
  Order order = directory.FindOrder(key).value_or(Order(key));
  model::ServiceAttributes& attributes = order;
  if (holds) attributes = {.ip = order.ip, .every = order.every};
  MUSTER_RETURN_IF_ERROR(TakeRequest(request, &order));
  MUSTER_RETURN_IF_ERROR(TakeDeregisterAfter(request, holds || order.is_held, &order));
  MUSTER_RETURN_IF_ERROR(TakeHolderFlags(call.target(), holds, &order));
  return order;
}

// The agent cannot keep such a change: a holder that reconnects looks like a new process with new
// settings. Holders themselves send a status and an empty check, so those do not count.
bool ChangesHeldService(const std::optional<Order>& before, const Order& after) {
  if (!before || !before->is_held) return false;
  return before->tags != after.tags || before->weight != after.weight ||
         (!after.check.empty() && before->check != after.check);
}

ServiceAnswer OwnServiceShape(const Backend& backend, const Order& order) {
  // If the directory does not list it yet.
  ServiceInstance shown = order.ToInstance(backend.now(), backend.self());
  if (!order.check.empty()) shown.status = ServiceStatus::kDown;
  if (const SharedServices own = backend.services()->of(backend.self())) {
    for (const ServiceInstance& service : own->Unpack()) {
      if (service.key() == order.key()) shown = service;
    }
  }
  return ServiceShape(backend, shown);
}

// The answer about a service of this host: a line of JSON.
Reply AnswerFor(const Backend& backend, const Order& order) {
  return MakeReply(OwnServiceShape(backend, order));
}

// After its maintenance, an instance drains until its next health check has ended. Callers expect
// the result in the response, so this waits for it, but at most `left`.
Outcome WhenChecked(Call& call, const Backend& backend, const std::function<Reply()>& reply,
                    Duration left = Duration::Seconds(1)) {
  constexpr Duration kStep = Duration::Millis(10);
  const ServiceDirectory& directory = *backend.services();
  const SharedServices own = directory.of(backend.self());
  const auto awaits_check = [&directory](const ServiceInstance& each) {
    return directory.FindOrder(each.key()).value_or(Order()).awaits_check;
  };
  if (call.request().method != "DELETE" || left < kStep || own == nullptr ||
      std::ranges::none_of(own->shape(), awaits_check)) {
    return reply();
  }
  call.SetDeadline(kStep, [&call, &backend, reply, left = left - kStep] {
    return WhenChecked(call, backend, reply, left);
  });
  return kLater;
}

// After a stall, the agent can notice a disconnect before it has read the report that the holder
// sent earlier on another connection. If that would turn a planned stop into a crash, this first
// lets the server run for a few iterations, in which it accepts and reads such connections.
void ReleaseHolder(Context& context, const ServiceKey& key, ServiceDirectory::Holder holder,
                   int iterations = 5) {
  if (context.stopping) return;
  ServiceDirectory& directory = *context.backend.services();
  const std::optional<Order> order = directory.FindOrder(key);
  const bool would_crash = order && (order->announces_stop || !order->check.empty()) &&
                           order->status != ServiceStatus::kDraining &&
                           model::KindOfReason(order->reason) == model::ReasonKind::kOther;
  if (!would_crash || iterations == 0) return directory.Release(key, holder);
  context.After(Duration::Millis(1), [&context, key, holder, iterations] {
    ReleaseHolder(context, key, holder, iterations - 1);
  });
}

// The service lives until the client goes. A server that stops says nothing about its clients: they
// connect again to the next one.
Outcome Hold(Context& context, Call& call, const Order& order, ServiceDirectory::Holder holder,
             bool wants_notices) {
  call.exchange()->OnDone([weak = context.weak_from_this(), key = order.key(), holder] {
    const auto alive = weak.lock();
    if (alive == nullptr) return;
    // From a timer, because this runs inside the HTTP server.
    alive->After(Duration::Zero(),
                 [owner = alive.get(), key, holder] { ReleaseHolder(*owner, key, holder); });
  });
  const Stream::Kind kind = wants_notices ? Stream::Kind::kHoldWithNotices : Stream::Kind::kHold;
  const auto stream = std::make_shared<Stream>(kind, &context.holds, call.exchange());
  stream->Write(AnswerFor(context.backend, order).body);
  if (wants_notices) stream->Write(absl::Cord(context.notice));
  return call.AnswerWith(stream);
}

}  // namespace

Outcome PutService(Context& context, Call& call) {
  ServiceDirectory& directory = *context.backend.services();
  MUSTER_ASSIGN_OR_RETURN(const bool holds, call.target().Flag("hold"));
  MUSTER_ASSIGN_OR_RETURN(const bool updates, call.target().Flag("update"));
  MUSTER_ASSIGN_OR_RETURN(const bool wants_notices, call.target().Flag("notices"));
  MUSTER_ASSIGN_OR_RETURN(const Order order, ParseOrder(directory, call, holds, updates));
  // The news of a program can arrive after its end. It must not bring the service back.
  const std::optional<Order> before = directory.FindOrder(order.key());
  if (updates && !before) {
    return MakeError({errors::kNoSuchService, "this host has no service " + order.key().ToString(),
                      "register it without update=1"});
  }
  const ServiceDirectory::Holder holder = holds ? ++context.last_holder : 0;
  MUSTER_RETURN_IF_ERROR(directory.Put(order, holder));
  if (holds) return Hold(context, call, order, holder, wants_notices);
  if (ChangesHeldService(before, order)) {
    call.AddWarning(
        absl::StrCat("this change lasts only until the process that holds ", order.key().ToString(),
                     " registers it again, as it does when the agent restarts; to keep the "
                     "change, also make it in the flags of 'muster run' or in the request "
                     "with hold=1"));
  }
  return call.WhenSaved(Stored::kServices,
                        [reply = AnswerFor(context.backend, order)] { return reply; });
}

Outcome SetMaintenance(Context& context, Call& call) {
  ServiceDirectory& directory = *context.backend.services();
  const Request& request = call.request();
  MUSTER_ASSIGN_OR_RETURN(const ServiceKey key, FindForMaintenance(directory, call));
  Order order = directory.FindOrder(key).value_or(Order(key));
  const std::optional<Reply> refusal = CheckPermission(request, Right::kOperate, context.access);
  if (refusal && order.is_configured) return *refusal;
  MUSTER_ASSIGN_OR_RETURN(const auto reason, ReasonOfMaintenance(request));
  std::optional<ServiceDirectory::MaintenanceOrder> maintenance;
  if (reason) maintenance = {*reason, !refusal};
  MUSTER_RETURN_IF_ERROR(directory.SetMaintenance(key, maintenance));
  order.status = ServiceStatus::kDown;  // if no list has it
  return call.WhenSaved(Stored::kServices, [&call, &backend = context.backend, order] {
    return WhenChecked(call, backend, [&backend, order] { return AnswerFor(backend, order); });
  });
}

Outcome SetMaintenanceOfAll(Context& context, Call& call) {
  const Backend& backend = context.backend;
  MUSTER_ASSIGN_OR_RETURN(const auto reason, ReasonOfMaintenance(call.request()));
  MUSTER_RETURN_IF_ERROR(backend.services()->SetMaintenanceOfAll(reason));
  const auto reply = [&backend] {
    OwnServicesAnswer answer;
    if (const SharedServices own = backend.services()->of(backend.self())) {
      for (const ServiceInstance& service : own->Unpack())
        answer.services.push_back(ServiceShape(backend, service));
    }
    return MakeReply(answer);
  };
  return call.WhenSaved(Stored::kServices,
                        [&call, &backend, reply] { return WhenChecked(call, backend, reply); });
}

Outcome RemoveService(Context& context, Call& call) {
  ServiceDirectory& directory = *context.backend.services();
  MUSTER_ASSIGN_OR_RETURN(const ServiceKey key,
                          FindSubject(directory, call, call.target().Find("address"), true));
  const Order order = directory.FindOrder(key).value_or(Order(key));
  ServiceAnswer removed = OwnServiceShape(context.backend, order);
  const absl::Status done = directory.Remove(key);
  if (!done.ok()) return MakeError(done);
  if (std::ranges::count(directory.retired(), key.name) > 0) removed.retired = true;
  return call.WhenSaved(Stored::kServices, [reply = MakeReply(removed)] { return reply; });
}

Outcome ReportOwnCheck(Context& context, Call& call) {
  ServiceDirectory& directory = *context.backend.services();
  MUSTER_ASSIGN_OR_RETURN(const ServiceKey key,
                          FindSubject(directory, call, call.target().Find("address"), false));
  MUSTER_ASSIGN_OR_RETURN(const auto request, ReadRequest<OwnCheckRequest>(call.request().body));
  MUSTER_RETURN_IF_ERROR(directory.NoteCheck(key, request.check,
                                             {.reason = request.reason.value_or(""),
                                              .cause = request.cause.value_or(""),
                                              .advice = request.advice.value_or(""),
                                              .output = request.output.value_or("")}));
  return AnswerFor(context.backend, directory.FindOrder(key).value_or(Order(key)));
}

Outcome RetireService(Context& context, Call& call) {
  MUSTER_RETURN_IF_ERROR(context.backend.services()->Retire(call.subject()));
  return MakeReply(RetireAnswer{call.subject()});
}

}  // namespace muster::api
