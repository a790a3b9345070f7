#pragma once

#include <cstddef>
#include <vector>

#include "src/api/context/call.h"
#include "src/api/offer/parts.h"

namespace muster::api {

// The current usage of one resource limit. The metrics export it, and `muster doctor` checks it.
struct LimitUse {
  const char* name;   // identifies the limit in metric labels, such as "retained_keys"
  const char* words;  // the unit in messages, such as "cursors" in "9 of 10 cursors"
  size_t used;
  size_t max;
  const char* remedy;  // the suggested fix; empty if reaching the limit is harmless
  bool counts_connections = false;
};

// Returns the current usage of the limits that an operator could reach without noticing, because
// usage grows slowly or depends on other hosts. Examples are the numbers of cursors and members.
std::vector<LimitUse> LimitUses(const Context& context);

// Returns the `muster doctor` check of resource limits. The check fails if a limit with a suggested
// fix (`remedy`) has been reached, and mentions every limit that is at least 90% used.
Dns::Check CheckLimitUses(const Context& context);

}  // namespace muster::api
