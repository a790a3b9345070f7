#pragma once

#include <string_view>

namespace muster::api {

// Returns the text of src/manual/openapi.json. The text is compiled into the binary's read-only
// data, so it needs no heap memory and is always valid.
std::string_view OpenApiDescription();

}  // namespace muster::api
