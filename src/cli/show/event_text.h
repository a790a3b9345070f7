#pragma once

#include <string>
#include <string_view>

#include "src/api/schema/schema.h"

// Events as a line of text. `line` is the JSON of the event.

namespace muster::cli {

// Of the user event, or of the member that the event is about. Not escaped.
std::string NameOfEvent(const api::EventAnswer& event, std::string_view line);

// "suspect -> failed, by n2, n3: no answer". Not escaped.
std::string DetailOfEvent(const api::EventAnswer& event, std::string_view line);

// "2026-11-20T12:00:01.123Z  member.failed     web-2  suspect -> failed, by n2, n3: no answer".
std::string EventLine(const api::EventAnswer& event, std::string_view line);

// The payload on one line, escaped for a terminal. A long one is cut. Other bytes than text become
// "(17 bytes)".
std::string FormatPayload(const api::UserEventAnswer& event);

}  // namespace muster::cli
