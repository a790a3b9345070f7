#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "src/cli/common/failure.h"

namespace muster::cli {

struct SentRequest {
  std::string_view path;  // with its query
  std::string_view body;
};

// The value of the parameter `negation`: "1" if a tag filter is negated, otherwise empty. An agent
// before 0.14.0 would match nothing with such a filter, but it rejects this parameter.
std::string NegationParameter(const std::vector<std::string>& tags);

// `failure`; or, if the agent at `url` does not know a part of the request, the version it needs.
Failure ExplainOlderAgent(Failure failure, const std::string& url, const SentRequest& sent);

}  // namespace muster::cli
