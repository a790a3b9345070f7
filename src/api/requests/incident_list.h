#pragma once

#include <cstdint>
#include <vector>

#include "src/api/context/call.h"

namespace muster::api {

// Responds with the incidents between `since_us` and `until_us`, as they were known at `until_us`.
// `history` must include earlier events too, because an incident can begin long before `since_us`.
Outcome RespondWithIncidents(Context& context, Call& call, std::vector<StreamEvent> history,
                             int64_t since_us, int64_t until_us);

}  // namespace muster::api
