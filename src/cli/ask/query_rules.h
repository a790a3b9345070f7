#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "src/base/time.h"
#include "src/cli/common/command.h"

// What holds for both `query` and `status --all`.

namespace muster::cli {

// --timeout is the time of the members. The agent then has this long to send the results.
inline constexpr Duration kQueryOvertime = Duration::Seconds(5);

// How long the members have for their answers.
Result<Duration> QueryTime(Context& context);

// The names of the members that have not answered, by their result.
using Unanswered = std::map<std::string, std::vector<std::string>>;

// kOk if all members have answered. Otherwise the failure names them, and says what to do.
Outcome ConcludeQuery(int64_t asked, int64_t answered, bool timed_out,
                      const Unanswered& unanswered);

}  // namespace muster::cli
