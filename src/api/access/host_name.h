#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster::api {

// Normalizes a host name for comparison: lower case, without a trailing dot. Returns nullopt unless
// it consists of at most 253 letters, digits, '-', '_' and dots, in labels of 1 to 63 characters.
std::optional<std::string> ParseHostName(std::string_view text);

// Like ParseHostName, but for a Host header, in which a port may follow the name.
std::optional<std::string> NameInHostHeader(std::string_view header);

}  // namespace muster::api
