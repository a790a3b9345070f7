#pragma once

#include <string>

#include "src/api/schema/services.h"
#include "src/cli/common/command_context.h"

namespace muster::cli {

// For requests that only improve a message, and whose failure is ignored.
inline constexpr Duration kAsideTimeout = Duration::Seconds(1);

// "/v1/services/NAME", escaped.
std::string ServicePath(const std::string& service);

// Such as "web:8080".
std::string NameAndPort(const api::ServiceAnswer& instance);

// "did you mean 'shop'?", if no service has this name but one has a similar name. Otherwise empty.
std::string SuggestService(Context& context, const std::string& name);

// Adds that suggestion to the fact of `failure`.
Failure WithServiceSuggestion(Context& context, const std::string& name, Failure failure);

}  // namespace muster::cli
