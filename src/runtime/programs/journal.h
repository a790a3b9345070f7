#pragma once

#include <string>
#include <string_view>

namespace muster::runtime {

// The syslog priorities that the journal reads from the start of a line.
inline constexpr char kJournalError[] = "<3>";
inline constexpr char kJournalWarning[] = "<4>";

bool IsStandardErrorTheJournal();

// If standard error is the journal, puts `priority` before each line. Otherwise returns `lines`.
std::string WithJournalPriority(std::string_view priority, std::string_view lines);

}  // namespace muster::runtime
