#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "src/cli/common/answers.h"
#include "src/cli/common/failure.h"
#include "src/cli/common/output.h"

namespace muster::cli {

// kProblems has no --sort value: failed members come first, then suspect ones.
enum class Order { kStatus, kName, kAddress, kSince, kRtt, kProblems };

// The order for a --sort value. Empty means by status (alive, suspect, away, failed, leaving,
// left), then by name: members with problems are then next to the summary. kUsage for an unknown
// value.
Result<Order> ReadOrder(const std::string& text);

// The members of `answer` in this order, then by name and id. The pointers are valid as long as
// `answer`.
std::vector<const Member*> SortedRows(const Members& answer, Order order);

// "alive", or "away until 10:35".
std::string FormatStatus(const Member& member);
Paint PaintOfStatus(const std::string& status);
// "0.4ms"; "-" if it is unknown or the member is not up.
std::string FormatRtt(const Member& member);
std::string FormatMillis(double ms);
// "-" if the agent that was asked does not know it.
std::string FormatVersion(const Member& member);
// "10:35 CET", in the local time of this host; "?" if `time` is none.
std::string FormatTimeOfDay(std::string_view time);
// "role=web,zone=a", escaped. Values that could be taken for several tags are quoted:
// `note="a, b=c"`.
std::string FormatTags(const api::StringMap& tags);
// The time since `time`, as "3s" or "3s ago", and the time until then; "-" if `time` is empty.
std::string FormatSince(std::string_view time, int64_t now_us);
std::string FormatAgo(std::string_view time, int64_t now_us);
std::string FormatUntil(std::string_view time, int64_t now_us);

// "3 members: 2 alive, 1 failed     * this agent"
std::string SummaryOf(const std::vector<const Member*>& rows, int64_t not_back = 0);
// The table of `muster members`, with a header unless --no-headers. `wide` adds columns.
std::string RenderRows(const std::vector<const Member*>& rows, int64_t now_us, bool wide,
                       const Output& output);
// The same, with the summary below it.
std::string RenderMembers(const std::vector<const Member*>& rows, int64_t now_us, bool wide,
                          const Output& output, int64_t not_back = 0);

}  // namespace muster::cli
