#pragma once

#include "src/member/model/queries.h"  // IWYU pragma: export

// The queries of the member, as the API offers them.

namespace muster::api {

using model::MemberSummary;
using model::Queries;

}  // namespace muster::api
