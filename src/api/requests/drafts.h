#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "src/api/http/exchange.h"
#include "src/api/offer/parts.h"
#include "src/api/schema/schema.h"
#include "src/base/user_event.h"

// These helpers are shared by the routes that send user events and queries.

namespace muster::api {

// Validates a user event from a request, and converts it into the form that the core sends.
absl::StatusOr<core::events::Draft> DraftOf(BatchEvent event);

// Returns the payload of a query or query response. `text` and `base64` are the JSON fields
// `payload` and `payload_base64`. Fails if the request has both fields, or if the payload is
// malformed or too large.
absl::StatusOr<std::string> QueryPayloadOf(IfSet<std::string> text,
                                           const IfSet<std::string>& base64);

// Returns the error response for an event that the agent has rejected.
Reply RefusalOf(const core::events::SendResult& result);

// Formats the id of a user event. `sender` is the sender's host id in hexadecimal.
inline std::string EventId(const std::string& sender, const Sequence& sequence) {
  return sender + ":" + sequence.ToString();
}

}  // namespace muster::api
