#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/base/error.h"

namespace muster::store {

// Helpers for back ends that parse URLs. Errors never quote the URL: if a '/' or '@' in the
// password is not escaped, any part of the URL may belong to the password.

// Replaces each secret in a URL that is shown.
inline constexpr std::string_view kHiddenSecret = "***";
// The remedy if the fault may be an unescaped special character.
inline constexpr std::string_view kHowToEscape =
    "in the user and the password, write %25 for '%', %40 for '@', %3A for ':', %2F for '/', %3F "
    "for '?' and %23 for '#'";

// kInvalidArgument. `fault` is a whole sentence about "the datastore URL".
Error InvalidUrl(std::string_view fault, std::string_view remedy);

// Whether the value of a parameter with this name is a secret.
bool IsSecretParameter(std::string_view name);

// Names a parameter of `query`, which is the text after the '?'. `index` counts from 0. Returns
// "'NAME'", or "number N" if the name could be a part of a secret.
std::string ShownParameter(std::string_view query, size_t index);

// A letter, a digit, '-', '.' or '_'.
bool IsHostByte(char c);

// Unset for a '%' without two hex digits, and for %00.
std::optional<std::string> PercentDecode(std::string_view text);
// Escapes all bytes except '~' and those of IsHostByte.
std::string PercentEncode(std::string_view text);

// Unset unless `text` has only digits, and its value is from `low` to `high`.
std::optional<int> ParseNumber(std::string_view text, int low, int high);

// Splits host, host:port, [ipv6] or [ipv6]:port. `port` is empty if there is none. `form` is the
// remedy in errors.
absl::Status SplitHostPort(std::string_view text, std::string_view form, std::string_view* host,
                           std::string_view* port);

}  // namespace muster::store
