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

// Returns the value for the API parameter `negation`: "1" if a tag filter is negated (KEY!=VALUE or
// !KEY), and otherwise an empty string. Agents before 0.14.0 do not support negation and would
// silently match nothing. They reject unknown parameters, so this one turns that into an error.
std::string NegationParameter(const std::vector<std::string>& tags);

// If the request failed because the agent at `url` is too old for it, returns a failure that names
// the required version. Otherwise returns `failure` unchanged.
Failure ExplainOlderAgent(Failure failure, const std::string& url, const SentRequest& sent);

}  // namespace muster::cli
