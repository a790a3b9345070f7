#pragma once

#include "src/model/service_key.h"  // IWYU pragma: export

// Makes the parsing and validation of service identifiers available in the namespace `api`, so that
// the HTTP API and the command-line client accept identical input.

namespace muster::api {

using model::CheckServiceIp;
using model::ParseServiceIp;
using model::ServiceKey;

}  // namespace muster::api
