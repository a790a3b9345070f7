#pragma once

#include "src/model/service_key.h"  // IWYU pragma: export

// Imports the model's service identifiers, so that the API and the commands follow the same rules.

namespace muster::api {

using model::CheckServiceIp;
using model::ParseServiceIp;
using model::ServiceKey;

}  // namespace muster::api
