#pragma once

#include <string>
#include <string_view>

#include "src/cli/common/failure.h"

namespace muster::cli {

struct SentRequest {
  std::string_view path;  // with its query
  std::string_view body;
};

// `failure`; or, if the agent at `url` does not know a part of the request, the version it needs.
Failure ExplainOlderAgent(Failure failure, const std::string& url, const SentRequest& sent);

}  // namespace muster::cli
