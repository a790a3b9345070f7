#pragma once

#include "src/member/model/queries.h"  // IWYU pragma: export

// Makes the query types of the namespace `model` available in the namespace `api`.

namespace muster::api {

using model::MemberSummary;
using model::Queries;

}  // namespace muster::api
