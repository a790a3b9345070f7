#pragma once

#include <curl/curl.h>

#include <string_view>

#include "src/base/error.h"

namespace muster::api {

// Why a request did not get an answer. `system_error` is an errno, or 0. `detail` is libcurl's
// text, which alone tells the failures of TLS apart.
Error TransferError(CURLcode code, int system_error, std::string_view detail);

}  // namespace muster::api
