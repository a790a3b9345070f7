#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/cli/common/failure.h"

namespace muster::cli {

// Refuses a text that toml++ must not get. It overflows the stack on a key with many dots, searches
// its tables one by one, and needs about 100 bytes for each value. Other mistakes are left to it.
std::optional<Failure> CheckTomlLimits(std::string_view text, const std::string& path);

}  // namespace muster::cli
