#include "bench/cluster/serf_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <utility>

#include "src/base/check.h"
#include "tests/e2e/harness/waiting.h"

namespace muster::bench {

bool ParseSerfLogLine(std::string_view line, LoggedEvent* event) {
  constexpr std::pair<std::string_view, std::string_view> kTypes[] = {
      {"serf: EventMemberJoin: ", "member.joined"},
      {"serf: EventMemberFailed: ", "member.failed"},
      {"serf: EventMemberLeave: ", "member.left"},
      {"serf: EventMemberLeave (forced): ", "member.left"},
  };
  for (const auto& [prefix, type] : kTypes) {
    const size_t at = line.find(prefix);
    if (at == std::string_view::npos) continue;
    line.remove_prefix(at + prefix.size());
    event->type = type;
    event->member = line.substr(0, line.find(' '));
    return true;
  }
  return false;
}

SerfLog::SerfLog() {
  std::array<int, 2> ends = {};
  MUSTER_CHECK(pipe2(ends.data(), O_CLOEXEC) == 0);
  write_fd_ = ends[1];
  thread_ = std::thread(&SerfLog::Read, this, ends[0]);
}

SerfLog::~SerfLog() {
  close(write_fd_);
  thread_.join();
}

std::vector<LoggedEvent> SerfLog::Take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(events_, {});
}

void SerfLog::Read(int fd) {
  std::FILE* const output = fdopen(fd, "r");
  MUSTER_CHECK(output != nullptr);
  std::array<char, 1024> line = {};
  while (std::fgets(line.data(), static_cast<int>(line.size()), output) != nullptr) {
    LoggedEvent event;
    if (!ParseSerfLogLine(line.data(), &event)) continue;
    event.wall_us = e2e::WallMicros();
    const std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
  }
  std::fclose(output);
}

}  // namespace muster::bench
