#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "src/api/offer/backend.h"
#include "src/api/offer/queries.h"
#include "src/api/schema/queries.h"
#include "src/core/guest_ports.h"
#include "src/core/node.h"

// These functions convert queries and their results into the API structs of ../schema/queries.h.

namespace muster::api {

inline constexpr const char* kQueryResults[] = {kQueryAnswered, kQueryFailed, kQueryNoHandler,
                                                kQueryTooOld,   kQuerySilent, kQueryGone,
                                                kQueryDropped};

// Returns the API's name for `status`, which is one of kQueryResults.
std::string_view QueryResultName(core::QueryResult::Status status);
// Explains why a member did not respond successfully, or returns an empty string if it did. The
// text depends only on the cause, so that clients can group members by it.
std::string ResultDetail(const core::QueryResult& result);
// Converts one member's query result for the API. The caller must fill in `member` and `after_ms`.
QueryResultAnswer ResultShape(core::QueryResult result);

IncomingQuery IncomingShape(const Backend& backend, Queries::Incoming query);
// Formats the `id` of an IncomingQuery, such as "3-17". The first number changes when the agent
// restarts, so that an application's late response cannot match a new query that reuses `id`.
std::string IncomingId(const Backend& backend, uint64_t id);
// Extracts the numeric query id from a result of IncomingId(). Returns nullopt if `text` is
// malformed or was issued by another agent process.
std::optional<uint64_t> ReadIncomingId(const Backend& backend, std::string_view text);

// Returns this member's response to `muster status --all`.
MemberSummary OwnSummary(const Backend& backend);
// Returns the JSON that a handler program ([[handler]] in the config file) receives for `query`,
// without a trailing newline.
std::string QueryInput(const Backend& backend, const Queries::Incoming& query);

}  // namespace muster::api
