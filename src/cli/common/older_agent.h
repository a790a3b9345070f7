#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "src/cli/common/failure.h"

namespace muster::cli {

struct SentRequest {
  std::string_view path;  // includes the query string
  std::string_view body;
};

// Returns the value of the API parameter `negation`: "1" if a tag filter is negated, otherwise
// empty. The parameter makes an agent before 0.14.0 reject the request, instead of silently
// matching nothing.
std::string NegationParameter(const std::vector<std::string>& tags);

// If the request failed because the agent at `url` is too old for it, returns a failure that names
// the required version. Otherwise returns `failure` unchanged.
Failure ExplainOlderAgent(Failure failure, const std::string& url, const SentRequest& sent);

}  // namespace muster::cli
