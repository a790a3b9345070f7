#pragma once

#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <vector>

#include "src/agent/common/glog_sink.h"

namespace muster {

// The lines of the log while it lives.
class LogLines : public google::LogSink {
 public:
  LogLines() {
    agent::GlogSink::Install();
    google::AddLogSink(this);
  }
  ~LogLines() override { google::RemoveLogSink(this); }
  void send(google::LogSeverity, const char*, const char*, int, const google::LogMessageTime&,
            const char* message, size_t length) override {
    lines.emplace_back(message, length);
  }
  int Count(const std::string& part) const {
    return static_cast<int>(std::count_if(lines.begin(), lines.end(), [&](const auto& line) {
      return line.find(part) != std::string::npos;
    }));
  }
  std::vector<std::string> lines;
};

}  // namespace muster
