#pragma once

#include <uv.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "src/base/address.h"
#include "src/core/node.h"
#include "src/runtime/loop/timer.h"

namespace muster::runtime {

// Builds "key=value key=value ..." lines. Values with blanks, quotes or unprintable bytes are
// quoted and escaped, so that a peer cannot break a line.
class LogLine {
 public:
  LogLine& Add(std::string_view key, std::string_view value);
  LogLine& Add(std::string_view key, uint64_t value);
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// The line "event=EVENT detail=DETAIL".
inline std::string DetailLine(std::string_view event, std::string_view detail) {
  return LogLine().Add("event", event).Add("detail", detail).text();
}

// The same, with "error=ERROR".
inline std::string DetailLine(std::string_view event, std::string_view detail,
                              std::string_view error) {
  return LogLine().Add("event", event).Add("detail", detail).Add("error", error).text();
}

// Reads such a line back, for other formats of the log. Unset if the text is none.
std::optional<std::vector<std::pair<std::string, std::string>>> ReadLogLine(std::string_view text);

enum class LogLevel {
  kNone,  // not logged: an answer to a command, or a request of the node
  kDebug,
  kInfo,
  kWarning,
  kError,
};

// Takes the lines of `runtime` and of the member, on any thread.
class LogSink {
 public:
  virtual ~LogSink() = default;
  virtual bool Wants(LogLevel level) const = 0;
  virtual void Write(LogLevel level, std::string_view line) = 0;
};
// Call it before there is a second thread. Null, as at first: lines are dropped.
void SetLogSink(LogSink* sink);
void Log(LogLevel level, std::string_view line);
inline void LogInfo(std::string_view line) { Log(LogLevel::kInfo, line); }
inline void LogWarning(std::string_view line) { Log(LogLevel::kWarning, line); }
inline void LogError(std::string_view line) { Log(LogLevel::kError, line); }

LogLevel EventLogLevel(const core::Event& event);
std::string FormatEvent(const core::Event& event);
// "event=join.failed tried=... error=...". Lists at most eight addresses, then the number of the
// others.
std::string FormatJoinFailure(const std::vector<std::string>& tried, std::string_view error);

// "event=stranger address=... count=... why=...". Port 0 is left out.
std::string FormatStranger(const Address& address, uint64_t count, std::string_view why);
void LogStranger(const Address& address, uint64_t count, std::string_view why);

// Begins the lines of this level. For glog, they are of level "info".
inline constexpr std::string_view kDebugLine = "level=debug ";

// Writes one line if the level asks for it.
void LogEvent(const core::Event& event);

// Logs that joining fails: at the first failure, then every 10 s until it succeeds. At other times
// it causes no wake-up.
class JoinWatch {
 public:
  static constexpr uint64_t kEveryMs = 10'000;

  // `failure` returns the line to log. Empty: not joining, or nothing has failed yet.
  JoinWatch(uv_loop_t* loop, std::function<std::string()> failure)
      : timer_(loop), failure_(std::move(failure)) {}
  // Call it when a join round starts or a name did not resolve.
  void Check();
  void Close() { timer_.Close(); }

 private:
  Timer timer_;
  std::function<std::string()> failure_;
};

// Logs events. One line stands for the rest of a flood of joins, such as the first list.
class EventLogger {
 public:
  static constexpr size_t kJoinsMax = 1000;
  static constexpr Duration kWithin = Duration::Seconds(10);

  void Log(TimePoint at, const core::Event& event);

 private:
  TimePoint until_;
  size_t joins_ = 0;
};

}  // namespace muster::runtime
