#pragma once

#include <string>
#include <string_view>

#include "src/base/error.h"

// Agents before 0.10.0 send an error as a sentence, without a code. Only this file reads such
// sentences. Their wording is released, so it cannot change.

namespace muster {

// For "FACT; REMEDY", or a fact alone. Also for the refusal of a join on the wire, which all
// versions write in this form.
Error ReadOlderError(const ErrorCode& code, std::string_view sentence);

// For the `error` of one address in the answer to POST /v1/join.
Error ReadOlderJoinError(std::string_view sentence);

// For an error of the API. `general` is the code of its HTTP status.
Error ReadOlderApiError(const ErrorCode& general, std::string message, std::string hint);

// What `muster agent` has printed on standard error, if its lines are joined by "; ". `ok()` if it
// has printed no error.
Error ReadOlderStartError(std::string_view output);

// For the answer of a restart that has failed: the program, if it did not start. Else empty.
std::string ReadOlderBrokenProgram(std::string_view message);

// The error of a datastore without the URL with which it begins.
std::string_view WithoutDatastoreUrl(std::string_view sentence, const std::string& url);

// Whether the API of any version says that it does not know a route, a parameter or a field.
bool IsUnknownToAgent(const Error& refusal);

}  // namespace muster
