#pragma once

#include <optional>
#include <string>

#include "src/api/offer/backend.h"
#include "src/api/schema/schema.h"

// How this agent stands in its cluster. `status --check` and `doctor` both say it in these words.

namespace muster::api {

// Its reasons: "1 of 3 members", "joining", "isolated", "away", "leaving". "isolated" and "on
// probation" are also warnings of an agent that is ready all the same. Otherwise the last host of a
// cluster would lose its users.
ReadyAnswer Readiness(const Backend& backend, const StatusView& status);

// It has lost its address, is cut off, or has never joined.
std::optional<FaultAnswer> FindFault(const Backend& backend, const StatusView& status);

// For an agent without such a fault: why it is alone, or that most members failed. Else empty.
std::string RemarkOnOthers(const Backend& backend, const StatusView& status);

}  // namespace muster::api
