#pragma once

#include <string>

#include "absl/status/status.h"
#include "src/base/error.h"

namespace muster::member {

// A mistake in the settings: what failed, the fact behind it, and what to try.
Error UsageError(std::string what, std::string fact, std::string remedy);

// The same for one option, such as "--tolerance". A value that could be a token is not quoted.
Error BadSetting(const char* flag, const std::string& value, std::string fact, std::string remedy);
// For a parser's error. Its own remedy wins.
Error BadSetting(const char* flag, const std::string& value, const absl::Status& cause,
                 std::string remedy);

// For an option that names a file with a secret. An error if there is no file at `path`, and
// `value` could be the secret itself. Later errors would quote the path, and advise to create it.
absl::Status CheckSecretFile(const char* flag, const std::string& value, const std::string& path);

// The text for the user: "error: WHAT", "  FACT" and "  try: REMEDY". Control characters become
// '?'.
std::string FormatFailure(const Error& error);

}  // namespace muster::member
