#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::bench {

// One line of an agent's event log.
struct LoggedEvent {
  int64_t wall_us = 0;  // the agent's own time, to the millisecond, since the Unix epoch
  std::string type;     // "member.failed" ...
  std::string member;   // name; empty if the event is not about a member
};

// Reads one line as agents print it: "time=2026-01-31T12:34:56.123Z level=info event=... ...".
// False for any other line.
bool ParseLogLine(std::string_view line, LoggedEvent* event);

// Follows an agent's log file. The agent writes the times, so it does not matter how often the file
// is read.
class LogFollower {
 public:
  explicit LogFollower(std::string path) : path_(std::move(path)) {}
  ~LogFollower();
  LogFollower(LogFollower&& other) noexcept;
  LogFollower& operator=(LogFollower&&) = delete;

  // Reads all new lines that are complete.
  void Poll();
  // Adds events that do not come from the file.
  void Add(const std::vector<LoggedEvent>& events) {
    events_.insert(events_.end(), events.begin(), events.end());
  }
  const std::vector<LoggedEvent>& events() const { return events_; }
  // Time of the first event after `since_us` about `member` with one of the types; 0 if none.
  int64_t FirstAfter(int64_t since_us, const std::vector<std::string>& types,
                     std::string_view member) const;
  // Events in (from_us, to_us] that satisfy `wanted`.
  int Count(int64_t from_us, int64_t to_us,
            const std::function<bool(const LoggedEvent&)>& wanted) const;

 private:
  std::string path_;
  int fd_ = -1;
  std::string rest_;  // the last line, if it is not complete
  std::vector<LoggedEvent> events_;
};

}  // namespace muster::bench
