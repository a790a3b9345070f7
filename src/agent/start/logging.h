#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "src/agent/start/settings.h"

namespace muster::agent {

// Sends the log to standard error, or only to `log_file`, which is appended to and gets mode 0640.
// No thread ever waits for either of them: see runtime::LogWriter. Call it once per process.
absl::Status StartLogging(LogLevel level, LogFormat format, const std::string& log_file);

// The error that StartLogging would return for `log_file`, as far as it is known without creating
// the file. Waits for the disk.
absl::Status CheckLogFile(const std::string& log_file);

// Tells the user at the terminal, even if the log goes to a file or leaves out this level. `text`
// is for people. JSON and the log file get `fields`, the text of a runtime::LogLine.
void Announce(const std::string& text, const std::string& fields);

// Can be called at any time after StartLogging.
void SetLogLevel(LogLevel level);

// Opens the log file again, after a log rotation has moved it. If this fails, the old file stays in
// use, and the log says why. Does nothing if StartLogging got no log file.
void ReopenLog(const std::string& log_file);

// Waits until all lines are written, but only for a limited time. Call it before the process ends.
// A process that crashes does the same.
void FlushLog(int millis_max = 1000);

// One line of the log, with its newline. It begins with time and level. `fields` is the text of a
// runtime::LogLine; any other text becomes the value of "message". An unset time is left out.
//   kText   time=2026-12-22T18:00:00.123Z level=info event=member.joined member=web-1
//   kJson   {"time":"2026-12-22T18:00:00.123Z","level":"info","event":"member.joined", ...}
// All values of the JSON are strings, so a member called "7" does not change the type of its field.
std::string FormatLogLine(LogFormat format, std::optional<int64_t> unix_us, std::string_view level,
                          std::string_view fields);

}  // namespace muster::agent
