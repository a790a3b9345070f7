#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "src/api/schema/schema.h"

namespace muster::api {

// Reads the body of POST /v1/user-events/batch without building a JSON tree, which is several times
// faster than ReadRequest<BatchRequest>() and has the same result. Returns nothing if the body is
// invalid or contains a \u escape. The caller then uses the general parser, which explains errors.
std::optional<std::vector<BatchEvent>> ScanBatch(std::string_view body);

}  // namespace muster::api
