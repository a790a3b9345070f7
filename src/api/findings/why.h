#pragma once

#include <functional>
#include <string>
#include <vector>

#include "src/api/offer/backend.h"
#include "src/api/schema/schema.h"
#include "src/core/common/evidence.h"

namespace muster::api {

// Why a member has its status, for a reader who knows nothing of the cluster.
struct Cause {
  std::string sentence;
  std::string advice;  // what to do; empty: nothing
};
// `found`: what is known already, the verdicts and the evidence among it.
Cause CauseOf(const Member& member, const WhyAnswer& found);

// What one member has tried, from its evidence. `name_of` turns an id into a name.
std::vector<PathAnswer> PathsOf(const core::Evidence& evidence,
                                const std::function<std::string(const HostId&)>& name_of);
const char* OutcomeName(core::Evidence::End end);

}  // namespace muster::api
