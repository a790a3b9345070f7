#pragma once

#include <string>
#include <string_view>

namespace muster {

// For errors that quote a setting in which people write commands or URLs: the text up to its first
// argument, variable or password, then "...". Such errors reach the log and the clients of the API.
std::string WithoutSecrets(std::string_view text);

// The text with "<hidden>" for each word that has the form of a key or of a random token: base64,
// random letters of both cases, or 40 hex digits and more. Host ids and UUIDs stay. Each error,
// hint and log line passes it before it leaves the program.
std::string HideSecrets(std::string_view text);

// Whether a value that a user has typed could be a token, or holds one. A token can be any long
// word, so this is true for far more than HideSecrets() hides. Paths, addresses and DNS names are
// not meant.
bool MayBeToken(std::string_view value);

// For a message about a value that was refused: hides the words of `value` that could be a token.
std::string HideValue(std::string_view text, std::string_view value);

}  // namespace muster
