#include "src/member/services/service_settings.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "src/base/error.h"
#include "src/base/status_macros.h"
#include "src/member/common/config.h"
#include "src/member/common/user_files.h"
#include "src/member/filters/syntax.h"
#include "src/member/services/error_codes.h"
#include "src/member/services/service_set.h"
#include "src/model/error_codes.h"
#include "src/model/json.h"
#include "src/model/service_fields.h"
#include "src/model/service_key.h"
#include "src/runtime/checks/service_check.h"

namespace muster::member {
namespace {

using Order = model::ServiceDirectory::Order;

// services.json has room for 64 of them.
constexpr size_t kCheckBytesMax = 1000;

absl::StatusOr<Order> ReadOrder(const ServiceConfig& config, const Address& host) {
  Order order(model::ServiceKey{config.name, model::ParseCount(config.port)});
  if (order.port == 0) {
    return Error(errors::kBadService,
                 absl::StrCat("port '", config.port, "' is not a number from 1 to 65535"),
                 "write the port on which the service listens, such as port = 8080; for a worker "
                 "without a port, write port = 1 and an exec: check");
  }
  model::Json texts = {
      {"check", config.check}, {"every", config.every}, {"failures", config.failures}};
  texts.update(config.attributes);
  const absl::Status read =
      model::ReadServiceFields(texts, model::CheckSource::kConfigFile, &order);
  MUSTER_RETURN_IF_ERROR(model::CheckServiceIp(order.ip, host));  // the address is read first
  MUSTER_RETURN_IF_ERROR(read);
  order.check_options.ca = FromUserFolder(order.check_options.ca);
  order.is_configured = true;
  order.tags = filters::ReadServiceTags(config.tags);
  MUSTER_RETURN_IF_ERROR(CheckOrder(order, runtime::CheckSource::kConfigFile));
  if (!order.check_options.ca.empty()) {
    MUSTER_RETURN_IF_ERROR(
        runtime::CheckCaFile(*runtime::ParseCheck(order.check, order.check_options)));
  }
  return order;
}

}  // namespace

absl::Status CheckOrder(const Order& order, runtime::CheckSource source) {
  MUSTER_RETURN_IF_ERROR(CheckService(order.name, order.port, order.tags));
  if (order.check.empty()) {
    if (order.check_options == runtime::CheckOptions()) return absl::OkStatus();
    return Error(errors::kBadCheck, "the service has health check options, but no health check",
                 "add a check such as https:/health");
  }
  if (order.check.size() > kCheckBytesMax) {
    return Error(errors::kBadCheck,
                 absl::StrCat("the health check has ", order.check.size(),
                              " bytes, and the limit is ", kCheckBytesMax),
                 runtime::RunsCommand(order.check) ? "move the command into a script"
                                                   : "shorten the health check");
  }
  MUSTER_RETURN_IF_ERROR(runtime::ParseCheck(order.check, order.check_options, source).status());
  if (order.every >= model::kEveryMin && order.every <= model::kEveryMax) return absl::OkStatus();
  return Error(errors::kBadCheck,
               "the health check interval " + FormatDuration(order.every) + " is out of range",
               "write a duration from 100ms to 1h");
}

[[gnu::cold]] std::vector<ServiceSettings> ResolveServices(
    const std::vector<ServiceConfig>& configs, std::vector<absl::Status>* problems,
    const Address& host) {
  std::vector<ServiceSettings> services;
  std::map<model::ServiceKey, size_t> indexes;
  for (size_t i = 0; i < configs.size() && problems->size() <= kProblemsMax; ++i) {
    const ServiceConfig& config = configs[i];
    const std::string table = "[[service]], " + config.place.Short(i);
    const std::string what = "bad [[service]], " + config.place.Long(i);
    absl::StatusOr<Order> order = ReadOrder(config, host);
    if (!order.ok()) {
      problems->push_back(Error::Of(order.status()).During(what).WithSetting(table));
      continue;
    }
    const auto [first, is_new] = indexes.try_emplace(order->key(), i);
    if (!is_new) {
      problems->push_back(
          Error(errors::kBadService, what,
                absl::StrCat(order->key().ToString(), " is already defined by [[service]] ",
                             configs[first->second].place.Long(first->second)),
                "remove one of them, or change its name, port or address")
              .WithSetting(table));
      continue;
    }
    services.push_back({config, *std::move(order)});
  }
  constexpr size_t kMax = model::ServiceDirectory::kPerHostMax;
  if (services.size() > kMax) {
    problems->push_back(
        Error(errors::kTooManyServices,
              absl::StrCat("too many services in the config file: ", services.size()),
              absl::StrCat("the limit is ", kMax, " per host, and the last [[service]] is ",
                           configs.back().place.Long(configs.size() - 1)),
              "remove those that no other host needs")
            .WithKind(errors::Kind::kInvalidArgument));
  }
  return services;
}

}  // namespace muster::member
