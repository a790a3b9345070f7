#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "src/cli/common/failure.h"

namespace muster::cli {

// Rejects input that would be too expensive for toml++, which overflows the stack on a key with
// many dots, searches tables linearly, and needs about 100 bytes per value. The syntax is not
// checked here.
std::optional<Failure> CheckTomlLimits(std::string_view text, const std::string& path);

}  // namespace muster::cli
