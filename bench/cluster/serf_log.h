#pragma once

#include <mutex>
#include <string_view>
#include <thread>
#include <vector>

#include "bench/cluster/agent_log.h"

namespace muster::bench {

// Parses a line of Serf's log that reports a join, a failure or a leave, and sets the member and
// Muster's name for the event type. Returns false for any other line.
bool ParseSerfLogLine(std::string_view line, LoggedEvent* event);

// Collects the membership events in the output of a Serf agent. Serf's timestamps have only whole
// seconds, so a thread reads the output from a pipe and records when each line arrives.
class SerfLog {
 public:
  SerfLog();
  // The agent must have exited, because the destructor waits for the end of its output.
  ~SerfLog();
  SerfLog(const SerfLog&) = delete;
  SerfLog& operator=(const SerfLog&) = delete;

  // Returns the descriptor to which the agent must write.
  int write_fd() const { return write_fd_; }
  // Returns the events that have arrived since the last call.
  std::vector<LoggedEvent> Take();

 private:
  void Read(int fd);

  int write_fd_ = -1;
  std::mutex mutex_;
  std::vector<LoggedEvent> events_;  // guarded by mutex_
  std::thread thread_;
};

}  // namespace muster::bench
