#pragma once

#include "src/member/model/queries.h"  // IWYU pragma: export

// Imports the model's query types into the namespace `api`.

namespace muster::api {

using model::MemberSummary;
using model::Queries;

}  // namespace muster::api
