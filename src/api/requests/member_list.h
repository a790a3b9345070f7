#pragma once

#include <memory>

#include "src/api/context/call.h"
#include "src/api/context/edition.h"
#include "src/api/context/topics.h"
#include "src/api/offer/filter.h"

namespace muster::api {

// Returns the response cache entry for GET /v1/members with `query`. `filter` must have been parsed
// from that query.
std::shared_ptr<Topic> MemberTopic(Context& context, const Query& query,
                                   const MemberFilter& filter);

// Returns the cached response to an unfiltered GET /v1/members. The caller must call Edition::Step
// until it returns true before reading Edition::items.
std::shared_ptr<Edition> AllMembers(Context& context);

}  // namespace muster::api
