#pragma once

#include <curl/curl.h>

#include <cstdint>
#include <string_view>

#include "src/base/error.h"
#include "src/base/time.h"

namespace muster::api {

// Why a request did not get an answer. `system_error` is an errno, or 0. `detail` is libcurl's
// text, which alone tells the failures of TLS apart.
Error TransferError(CURLcode code, int system_error, std::string_view detail);

// The same for a request that has timed out. Over TCP, it may not have come as far as the agent.
enum class Reached : uint8_t { kNothing, kAddress, kAgent };
Error TimeoutError(Reached reached, Duration timeout);

}  // namespace muster::api
