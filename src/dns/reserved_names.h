#pragma once

#include <string_view>

namespace muster::dns {

// Returns whether `name` is local to each host, like "localhost", and so must never resolve to
// another member. `name` must be in lower case, without a trailing dot.
bool IsReservedName(std::string_view name);

}  // namespace muster::dns
