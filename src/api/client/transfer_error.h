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

// How far a request got before it timed out: the host name was not resolved (kNothing), the
// connection was not established (kAddress), or the response did not arrive (kAgent).
enum class Reached : uint8_t { kNothing, kAddress, kAgent };
Error TimeoutError(Reached reached, Duration timeout);

}  // namespace muster::api
