#pragma once

#include <optional>
#include <string>

#include "src/api/offer/backend.h"
#include "src/api/schema/schema.h"

// How this agent stands in its cluster. `status --check` and `doctor` both say it in these words.

namespace muster::api {

// It has lost its address, is cut off, or has never joined.
std::optional<FaultAnswer> FindFault(const Backend& backend, const StatusView& status);

// For an agent without such a fault: why it is alone, or that most members failed. Else empty.
std::string RemarkOnOthers(const Backend& backend, const StatusView& status);

}  // namespace muster::api
