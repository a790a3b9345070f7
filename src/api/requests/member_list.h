#pragma once

#include <memory>

#include "src/api/context/call.h"
#include "src/api/context/edition.h"
#include "src/api/context/topics.h"
#include "src/api/offer/filter.h"

namespace muster::api {

// GET /v1/members with this query, from which `filter` was parsed.
std::shared_ptr<Topic> MemberTopic(Context& context, const Query& query,
                                   const MemberFilter& filter);

// All members as they are now, shared with the readers of GET /v1/members. Call its Step until it
// is complete, then use its `items`.
std::shared_ptr<Edition> AllMembers(Context& context);

}  // namespace muster::api
