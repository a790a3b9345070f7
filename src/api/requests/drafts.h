#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "src/api/http/exchange.h"
#include "src/api/offer/parts.h"
#include "src/api/schema/schema.h"
#include "src/base/user_event.h"

// What the routes that send user events share.

namespace muster::api {

// Checks an event of a request.
absl::StatusOr<core::events::Draft> DraftOf(BatchEvent event);

// The answer if the agent has not taken an event.
Reply RefusalOf(const core::events::SendResult& result);

// `sender`: in hex.
inline std::string EventId(const std::string& sender, const Sequence& sequence) {
  return sender + ":" + sequence.ToString();
}

}  // namespace muster::api
