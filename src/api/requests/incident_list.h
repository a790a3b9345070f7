#pragma once

#include <cstdint>
#include <vector>

#include "src/api/context/call.h"

namespace muster::api {

// Responds with the incidents that overlap a period, as they were known at its end. `history` must
// be complete, because an incident can begin long before the period.
Outcome RespondWithIncidents(Context& context, Call& call, std::vector<StreamEvent> history,
                             int64_t since_us, int64_t until_us);

}  // namespace muster::api
