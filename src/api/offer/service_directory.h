#pragma once

#include "src/api/schema/service_key.h"          // IWYU pragma: export
#include "src/member/model/service_directory.h"  // IWYU pragma: export

// Makes the service types of the namespace `model` available in the namespace `api`.

namespace muster::api {

using model::KeptServer;
using model::ParseServiceStatus;
using model::ServiceChange;
using model::ServiceDirectory;
using model::ServiceInstance;
using model::ServiceSet;
using model::ServiceStatus;
using model::ServiceStatusName;
using model::SharedServices;

}  // namespace muster::api
