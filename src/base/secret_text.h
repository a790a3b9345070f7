#pragma once

#include <string>
#include <string_view>

namespace muster {

// Truncates a command or URL with "..." before its first argument, variable value or password. Use
// it to quote such a setting in an error, because errors reach the log and API clients.
std::string WithoutSecrets(std::string_view text);

// Replaces each word that looks like an encryption key or a random token with "<hidden>": base64,
// random mixed-case letters, or at least 40 hex digits. Host ids and UUIDs are kept. Every error,
// hint and log line must pass through this function before it leaves the process.
std::string HideSecrets(std::string_view text);

// Returns whether user input could contain a secret, such as an API token. Nearly any word of 16 or
// more characters qualifies, except for paths, addresses and DNS names, so this matches far more
// than HideSecrets() does.
bool MayBeToken(std::string_view value);

// Redacts `text`, an error message that may quote the rejected user input `value`. Each word of
// `value` that could be a secret (see MayBeToken()) is replaced with "<hidden>".
std::string HideValue(std::string_view text, std::string_view value);

}  // namespace muster
