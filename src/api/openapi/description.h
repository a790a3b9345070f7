#pragma once

#include <string_view>

namespace muster::api {

// Returns the text of src/manual/openapi.json. It is stored in the binary's read-only data, so it
// uses no private memory.
std::string_view OpenApiDescription();

}  // namespace muster::api
