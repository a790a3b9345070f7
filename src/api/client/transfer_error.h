#pragma once

#include <curl/curl.h>

#include <cstdint>
#include <string_view>

#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::api {

// Converts a libcurl failure into an Error for the user. `system_error` is an errno, or 0. `detail`
// is libcurl's error text, which is the only way to tell some TLS failures apart.
Error TransferError(CURLcode code, int system_error, std::string_view detail);

// How far a request got before it timed out. With kNothing, the host name was not resolved. With
// kAddress, the name was resolved, but no connection was established. With kAgent, the client
// connected, but received no complete response.
enum class Reached : uint8_t { kNothing, kAddress, kAgent };
Error TimeoutError(Reached reached, Duration timeout);

}  // namespace muster::api
