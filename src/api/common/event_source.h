#pragma once

#include <string>

#include "src/api/common/exchange.h"

// The EventSource of a browser connects again when its stream ends. After any status but 200, it
// gives up for ever (WHATWG HTML, "Server-sent events"). So it gets errors that pass as a short
// stream.

namespace muster::api {

bool IsEventSource(const Request& request);

// Turns 429 and 503 into an event `unavailable`, if the request is that of an EventSource.
Reply FitToEventSource(const Request& request, Reply reply);

// A stream of one event `reset`. It also clears the id that the browser sends as Last-Event-ID.
// `data` is one line.
Reply ResetOfEventSource(const std::string& data);

}  // namespace muster::api
