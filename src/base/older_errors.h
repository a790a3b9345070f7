#pragma once

#include <string>
#include <string_view>

#include "src/base/error.h"

// Agents before 0.10.0 send an error as plain text, without an error code. These functions
// recognize errors by that text, which no other file may do. The strings that they match must not
// change, because released agents send those strings.

namespace muster {

// Parses an error text of the form "CAUSE; FIX" or "CAUSE" into an Error with this `code`. Current
// agents still use that form when they reject a join.
Error ReadOlderError(const ErrorCode& code, std::string_view sentence);

// Parses the `error` field of one address in the response to POST /v1/join.
Error ReadOlderJoinError(std::string_view sentence);

// Converts an API error response that has no error code. The result has the code `general`, which
// the caller derives from the HTTP status, unless the text identifies a more specific cause.
Error ReadOlderApiError(const ErrorCode& general, std::string message, std::string hint);

// Parses the standard error output of `muster agent`, whose lines the caller has joined by "; ".
// The result is ok() if the output contains no error.
Error ReadOlderStartError(std::string_view output);

// Parses the error message of a failed agent restart. Returns the path of the binary that could not
// start, or an empty string if the restart failed for another reason.
std::string ReadOlderBrokenProgram(std::string_view message);

// Removes the leading "URL: " from a datastore error.
std::string_view WithoutDatastoreUrl(std::string_view sentence, const std::string& url);

// Returns whether an agent of any version rejected a route, parameter or field as unknown.
bool IsUnknownToAgent(const Error& refusal);

}  // namespace muster
