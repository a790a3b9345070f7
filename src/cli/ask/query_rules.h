#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/command.h"

// `muster query` and `muster status --all` share these rules for timeouts and exit codes.

namespace muster::cli {

// How long a query command may run beyond --timeout. Members may use all of --timeout to respond,
// so the agent needs additional time to deliver their results.
inline constexpr Duration kQueryOvertime = Duration::Seconds(5);

// Returns how long members may take to respond, based on --timeout or else on the cluster's size.
Result<Duration> EffectiveQueryTimeout(Context& context);

// The names of the members that did not respond successfully to a query, grouped by their result,
// such as "no_handler".
using Unanswered = std::map<std::string, std::vector<std::string>>;

// Returns kOk if all queried members responded. Otherwise returns a failure that names the members
// in `unanswered` and suggests a fix.
Outcome ConcludeQuery(int64_t asked, int64_t answered, bool timed_out,
                      const Unanswered& unanswered);

}  // namespace muster::cli
