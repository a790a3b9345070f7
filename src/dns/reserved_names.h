#pragma once

#include <string_view>

namespace muster::dns {

// Whether each host has its own meaning for this name, as for "localhost". No other member may
// answer to it. `name` is in lower case, without a dot at its end.
bool IsReservedName(std::string_view name);

}  // namespace muster::dns
