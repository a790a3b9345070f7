#pragma once

#include <string>
#include <string_view>

namespace muster {

// For errors that quote a setting in which people write commands or URLs: the text up to its first
// argument, variable or password, then "...". Such errors reach the log and the clients of the API.
std::string WithoutSecrets(std::string_view text);

}  // namespace muster
