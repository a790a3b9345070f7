#pragma once

#include <cstdint>
#include <vector>

#include "src/api/context/call.h"

namespace muster::api {

// Responds to GET /v1/incidents with the incidents (groups of related events) between the Unix
// times `since_us` and `until_us`, as they were known at `until_us`. `history` must also include
// the events before `since_us`, because an incident can begin much earlier.
Outcome RespondWithIncidents(Context& context, Call& call, std::vector<StreamEvent> history,
                             int64_t since_us, int64_t until_us);

}  // namespace muster::api
