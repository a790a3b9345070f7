#pragma once

#include <string>
#include <string_view>

#include "src/base/error.h"

// Agents before 0.10.0 send an error as a sentence, without a code. Only this file reads such
// sentences. Their wording is released, so it cannot change.

namespace muster {

// Parses an error sentence of the form "CAUSE; FIX" or "CAUSE". Agents of all versions also send
// join rejections in this form.
Error ReadOlderError(const ErrorCode& code, std::string_view sentence);

// Parses the `error` field of one address in the response to POST /v1/join.
Error ReadOlderJoinError(std::string_view sentence);

// Converts an API error response. `general` is the default code for its HTTP status.
Error ReadOlderApiError(const ErrorCode& general, std::string message, std::string hint);

// Parses the standard error output of `muster agent`, whose lines the caller has joined by "; ".
// The result is ok() if the output contains no error.
Error ReadOlderStartError(std::string_view output);

// Returns the binary that did not start according to the message of a failed restart, or an empty
// string if the restart failed for another reason.
std::string ReadOlderBrokenProgram(std::string_view message);

// Removes the leading "URL: " from a datastore error.
std::string_view WithoutDatastoreUrl(std::string_view sentence, const std::string& url);

// Returns whether an agent of any version rejected a route, parameter or field as unknown.
bool IsUnknownToAgent(const Error& refusal);

}  // namespace muster
