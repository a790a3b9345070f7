#pragma once

#include "src/agent/start/settings.h"

namespace muster::agent {

// From now on, a crash calls `flush`, logs the events agent.crashed and agent.backtrace, and ends
// the process with the original signal within 3 seconds. `flush` must be async-signal-safe.
//
// Call it once, on the main thread, before there are other threads. A stack overflow is reported
// only on this thread. Under a sanitizer, it handles only SIGABRT, and logs no backtrace.
void ReportCrashes(LogFormat format, bool is_journal, void (*flush)());

// Sends the report to `fd` instead of standard error. Any thread may call it.
void SetCrashReportDescriptor(int fd);

}  // namespace muster::agent
