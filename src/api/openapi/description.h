#pragma once

#include <string_view>

namespace muster::api {

// The text of src/manual/openapi.json. It lies in the program's read-only data, so it takes no
// private memory.
std::string_view OpenApiDescription();

}  // namespace muster::api
