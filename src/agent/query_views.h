#pragma once

#include <string>

#include "src/api/offer/backend.h"
#include "src/api/offer/queries.h"

// What the parts for queries need from the backend. They do not see it themselves.

namespace muster::agent {

// What this member answers to `muster status --all`.
api::MemberSummary OwnSummary(const api::Backend& backend);

// The input of a [[handler]] for this query: JSON, without a line end.
std::string QueryInput(const api::Backend& backend, const api::Queries::Incoming& query);

}  // namespace muster::agent
