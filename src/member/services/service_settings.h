#pragma once

#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/base/time.h"
#include "src/member/common/config.h"
#include "src/member/model/service_directory.h"
#include "src/runtime/checks/check_options.h"

namespace muster::member {

// The time between two checks of a service.
inline constexpr Duration kEveryMin = Duration::Millis(100);
inline constexpr Duration kEveryMax = Duration::Seconds(3600);

// A checked [[service]] of the config file.
struct ServiceSettings {
  ServiceConfig config;  // as written
  model::ServiceDirectory::Order order;
};

// Each text is K=V. CheckOrder() judges them.
wire::Tags ReadServiceTags(const std::vector<std::string>& texts);

// kBadService or kBadCheck: a value is wrong.
absl::Status CheckOrder(const model::ServiceDirectory::Order& order, runtime::CheckSource source);

// Adds an error to `problems` for each wrong service. `host`: the address of this member, if it is
// known.
std::vector<ServiceSettings> ResolveServices(const std::vector<ServiceConfig>& configs,
                                             std::vector<absl::Status>* problems,
                                             const Address& host = {});

}  // namespace muster::member
