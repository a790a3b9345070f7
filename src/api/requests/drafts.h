#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "src/api/http/exchange.h"
#include "src/api/offer/parts.h"
#include "src/api/schema/schema.h"
#include "src/base/user_event.h"

// What the routes that send user events and queries share.

namespace muster::api {

// Checks an event of a request.
absl::StatusOr<core::events::Draft> DraftOf(BatchEvent event);

// The bytes of a query, or of its answer, from the two fields of a request.
absl::StatusOr<std::string> QueryPayloadOf(IfSet<std::string> text,
                                           const IfSet<std::string>& base64);

// The answer if the agent has not taken an event.
Reply RefusalOf(const core::events::SendResult& result);

// `sender`: in hex.
inline std::string EventId(const std::string& sender, const Sequence& sequence) {
  return sender + ":" + sequence.ToString();
}

}  // namespace muster::api
