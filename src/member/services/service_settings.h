#pragma once

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "src/base/address.h"
#include "src/member/common/config.h"
#include "src/member/model/service_directory.h"
#include "src/model/check_options.h"

namespace muster::member {

// A report about the settings ends after this many errors. The checks keep one more, which shows
// that the report is incomplete.
inline constexpr size_t kProblemsMax = 100;

// A checked [[service]] of the config file.
struct ServiceSettings {
  ServiceConfig config;  // as written
  model::ServiceDirectory::Order order;
};

// kBadService or kBadCheck: a value is wrong.
absl::Status CheckOrder(const model::ServiceDirectory::Order& order, model::CheckSource source);

// Adds an error to `problems` for each wrong service. `host`: the address of this member, if it is
// known.
std::vector<ServiceSettings> ResolveServices(const std::vector<ServiceConfig>& configs,
                                             std::vector<absl::Status>* problems,
                                             const Address& host = {});

}  // namespace muster::member
