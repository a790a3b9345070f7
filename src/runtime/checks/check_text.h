#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "src/runtime/checks/check_target.h"

// The name and the output of a health check, without the secrets in its definition.

namespace muster::runtime {

// Omits arguments, the query string, and the path of a full URL. If the name of a single check has
// more than `bytes_max` bytes, only its kind remains.
std::string PublicNameOf(const CheckTarget& check, size_t bytes_max = 60);

// Masks those same parts in the output of `check`, which is not a list.
std::string MaskOutput(const CheckTarget& check, std::string_view output);

}  // namespace muster::runtime
